// SPDX-License-Identifier: Apache-2.0
// usage: node check.mjs MAJOR DASHBOARD.json...
// Checks dashboards with the packages of that major version of Grafana, and prints one line per finding.
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import process from "node:process";

import { displayFindings } from "./display.mjs";
import { schemaFindings } from "./schema.mjs";

const [major, ...files] = process.argv.slice(2);
const panelsOf = (parent) => (parent.panels ?? []).flatMap((panel) => (panel.type === "row" ? panelsOf(panel) : [panel]));
const boards = files.map((file) => {
  const json = JSON.parse(readFileSync(file, "utf8"));
  return { name: basename(file), json, panels: panelsOf(json) };
});
const findings = [...schemaFindings(major, boards), ...displayFindings(major, boards)];
process.stdout.write(findings.map((finding) => `${finding}\n`).join(""));
process.exitCode = findings.length > 0 ? 1 : 0;
