// SPDX-License-Identifier: Apache-2.0
// @grafana/schema consists of TypeScript types, so the compiler checks each dashboard as a literal of its type.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import process from "node:process";

const PANEL_SCHEMAS = { stat: "stat/panelcfg/x/StatPanelCfg", timeseries: "timeseries/panelcfg/x/TimeSeriesPanelCfg" };

const declarations = (major) => `
import type * as schema from "schema-${major}";
${Object.entries(PANEL_SCHEMAS)
  .map(([type, path]) => `import type * as ${type} from "schema-${major}/dist/esm/raw/composable/${path}_types.gen";`)
  .join("\n")}
// JSON has an enum's values.
type Json<T> = T extends string ? \`\${T}\` : T extends object ? { [K in keyof T]: Json<T[K]> } : T;
// Grafana fills in a panel's missing options.
type Some<T> = T extends unknown[] ? T : T extends object ? { [K in keyof T]?: Some<T[K]> } : T;
type Custom = { stat: undefined; timeseries: timeseries.FieldConfig };
`;

// [subject, type, value] of everything that has a type.
function* typed({ name, json, panels }) {
  yield [name, "Json<schema.Dashboard>", json];
  for (const panel of panels.filter(({ type }) => type in PANEL_SCHEMAS)) {
    const subject = `${name}: ${panel.title}`;
    yield [subject, `Some<Json<${panel.type}.Options>>`, panel.options];
    yield [subject, `Json<Custom["${panel.type}"]> | undefined`, panel.fieldConfig.defaults.custom];
  }
}

// Returns [line, message] of each error in the source. The line counts from 0, and is -1 for an error elsewhere.
function compile(name, source) {
  const compilerOptions = {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    types: [],
    lib: ["es2022"],
    module: "esnext",
    moduleResolution: "bundler",
    // The exports of version 11 omit the extension of the panels' types.
    paths: { "schema-11/*": ["./node_modules/schema-11/*.d.ts"] },
  };
  writeFileSync(`${name}.mts`, source);
  writeFileSync(`${name}.json`, JSON.stringify({ compilerOptions, files: [`${name}.mts`] }));
  const command = ["node_modules/typescript/bin/tsc", "--pretty", "false", "--project", `${name}.json`];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { encoding: "utf8" });
  if (status === 0) return [];
  // An indented line continues an error.
  const errors = `${stdout}${stderr}`.trim().replaceAll(/\n\s+/g, " ").split("\n");
  return errors.map((error) => {
    const [, line = 0, message = error] = /^[^(/]+\.mts\((\d+),\d+\): error TS\d+: (.*)/.exec(error) ?? [];
    return [line - 1, message];
  });
}

export function schemaFindings(major, boards) {
  const parts = boards.flatMap((board) => [...typed(board)]);
  const literals = parts.map(([, type, value], i) => `const part${i}: ${type} = ${JSON.stringify(value)};\n`);
  const errors = compile(`dashboards-${major}`, literals.join("") + declarations(major)).map(
    ([line, message]) => `${parts[line]?.[0] ?? "types"}: ${message}`,
  );
  const untyped = boards.flatMap(({ name, panels }) =>
    panels.filter(({ type }) => !(type in PANEL_SCHEMAS)).map(({ title, type }) => `${name}: ${title}: no schema for ${type}`),
  );
  return [...errors, ...untyped];
}
