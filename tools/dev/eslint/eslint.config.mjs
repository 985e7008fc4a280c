// SPDX-License-Identifier: Apache-2.0
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { files: ["cli/console/web/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["cli/console/web/**"], languageOptions: { globals: globals.node } },
];
