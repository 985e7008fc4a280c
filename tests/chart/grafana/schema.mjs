// SPDX-License-Identifier: Apache-2.0
// @grafana/schema consists of TypeScript types, so the compiler checks each dashboard as a literal of its type.
import { writeFileSync } from "node:fs";
import { resolve } from "node:path";

import ts from "typescript";

const PANEL_SCHEMAS = { stat: "stat/panelcfg/x/StatPanelCfg", timeseries: "timeseries/panelcfg/x/TimeSeriesPanelCfg" };

const prelude = (major) => `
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

export function schemaFindings(major, boards) {
  const parts = boards.flatMap((board) => [...typed(board)]);
  const head = prelude(major);
  const file = resolve(`dashboards-${major}.mts`);
  writeFileSync(file, head + parts.map(([, type, value], i) => `const part${i}: ${type} = ${JSON.stringify(value)};\n`).join(""));
  const program = ts.createProgram([file], {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    types: [],
    lib: ["lib.es2022.d.ts"],
    module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler,
    // The exports of version 11 omit the extension of the panels' types.
    paths: { "schema-11/*": [resolve("node_modules/schema-11/*.d.ts")] },
  });
  const errors = ts.getPreEmitDiagnostics(program).map(({ file: source, start, messageText }) => {
    const line = source ? source.getLineAndCharacterOfPosition(start).line - (head.split("\n").length - 1) : -1;
    return `${parts[line]?.[0] ?? "types"}: ${ts.flattenDiagnosticMessageText(messageText, " ")}`;
  });
  const untyped = boards.flatMap(({ name, panels }) =>
    panels.filter(({ type }) => !(type in PANEL_SCHEMAS)).map(({ title, type }) => `${name}: ${title}: no schema for ${type}`),
  );
  return [...errors, ...untyped];
}
