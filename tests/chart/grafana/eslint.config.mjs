// SPDX-License-Identifier: Apache-2.0
import js from "@eslint/js";

export default [js.configs.recommended];
