// SPDX-License-Identifier: Apache-2.0
// What @grafana/data makes of each panel's units, colours, overrides and empty results.
import { createRequire } from "node:module";

import { JSDOM } from "jsdom";

function load(major) {
  // The package expects a browser.
  const { window } = new JSDOM("", { url: "http://localhost/" });
  Object.assign(globalThis, { window, document: window.document });
  globalThis.navigator ??= window.navigator;
  return createRequire(import.meta.url)(`data-${major}`);
}

// One frame per query, named as the Prometheus data source names it.
function frames(data, panel, values) {
  return panel.targets.map(({ refId, legendFormat }) =>
    data.createDataFrame({
      refId,
      fields: [
        { name: "Time", type: data.FieldType.time, values: values.map((_, i) => i * 1000) },
        { name: "Value", type: data.FieldType.number, values, config: { displayNameFromDS: legendFormat } },
      ],
    }),
  );
}

// Grafana's application registers the standard properties, so they are not in the package.
function registry(data) {
  const identity = (value) => value;
  return new data.FieldConfigOptionsRegistry(() =>
    Object.values(data.FieldConfigProperty).map((id) => ({ id, path: id, name: id, process: identity, shouldApply: () => true })),
  );
}

function* names(data, theme, panel) {
  const { defaults, overrides } = panel.fieldConfig;
  const properties = overrides.flatMap((override) => override.properties);
  const set = (id) => [defaults[id], ...properties.filter((each) => each.id === id).map((each) => each.value)].filter(Boolean);
  if (!defaults.unit) yield "no unit";
  for (const unit of set("unit")) {
    if (!(unit in data.getValueFormatterIndex())) yield `unknown unit ${unit}`;
  }
  for (const { id } of properties) {
    if (!registry(data).getIfExists(id)) yield `unknown property ${id}`;
  }
  for (const id of panel.options.reduceOptions?.calcs ?? []) {
    if (!data.fieldReducers.getIfExists(id)) yield `unknown calculation ${id}`;
  }
  for (const { mode } of set("color")) {
    if (!data.fieldColorModeRegistry.getIfExists(mode)) yield `unknown colour mode ${mode}`;
  }
  for (const [, colour] of JSON.stringify(panel.fieldConfig).matchAll(/"(?:color|fixedColor)":"([^"]*)"/g)) {
    if (!/^(#|rgb)/.test(theme.visualization.getColorByName(colour))) yield `unknown colour ${colour}`;
  }
}

function* matchers(data, panel) {
  const series = frames(data, panel, [1]);
  for (const [index, { matcher }] of panel.fieldConfig.overrides.entries()) {
    const matches = data.fieldMatchers.getIfExists(matcher.id)?.get(matcher.options);
    if (!series.some((frame) => matches?.(frame.fields[1], frame, series))) yield `override ${index + 1} matches no query`;
  }
}

// The text and colour of each figure.
function displayed(data, theme, panel, series) {
  const shared = { fieldConfig: panel.fieldConfig, theme, replaceVariables: (text) => text };
  return data
    .getFieldDisplayValues({
      ...shared,
      data: data.applyFieldOverrides({ ...shared, data: series, fieldConfigRegistry: registry(data) }),
      reduceOptions: panel.options.reduceOptions ?? { calcs: ["lastNotNull"] },
    })
    .map(({ display }) => ({ text: data.formattedValueToString(display), colour: display.color }));
}

function* figures(data, theme, panel) {
  for (const { text } of displayed(data, theme, panel, frames(data, panel, [0.5]))) {
    if (!/\d/.test(text)) yield `0.5 is shown as "${text}"`;
  }
  const green = theme.visualization.getColorByName("green");
  for (const series of [[], frames(data, panel, []), frames(data, panel, [NaN])]) {
    for (const { text, colour } of displayed(data, theme, panel, series)) {
      if (/\d/.test(text)) yield `an empty result is shown as the number ${text}`;
      if (panel.type !== "stat") continue;
      if (!/[a-z] [a-z]/.test(text)) yield `an empty result is shown as "${text}"`;
      if (colour === green) yield "an empty result is green";
    }
  }
}

export function displayFindings(major, boards) {
  const data = load(major);
  const theme = data.createTheme();
  return boards.flatMap(({ name, panels }) =>
    panels.flatMap((panel) => {
      const wrongNames = [...names(data, theme, panel), ...matchers(data, panel)];
      const findings = wrongNames.length > 0 ? wrongNames : new Set(figures(data, theme, panel));
      return [...findings].map((finding) => `${name}: ${panel.title}: ${finding}`);
    }),
  );
}
