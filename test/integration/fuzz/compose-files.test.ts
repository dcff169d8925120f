/** Damaged Compose projects. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "vitest";
import { parse } from "yaml";
import { ComposeError } from "#capabilities/compose/contract/notes.ts";
import { converted, type TestFiles } from "#test/support/capabilities/compose/contract/converted.ts";
import { fuzz, fuzzTimeout, mutateBytes, mutateValue, outcomeOf, pick } from "#test/support/fuzz.ts";

const compose = readFileSync(join(import.meta.dirname, "sample.compose.yaml"), "utf8");
const sample = {
  "compose.yaml": compose,
  "more.yaml": "services:\n  base: {image: base, cap_add: [NET_ADMIN]}\n  extra: {extends: base, network_mode: host}\n",
  ".env": `# Settings\nexport TAG=1\nWORD="a\\n$TAG"\nPLAIN='b\nc'\n`,
  "site/index.html": "hello",
};
const syntax = [
  "&a ",
  "*usual",
  "<<: ",
  "!reset ",
  "!override ",
  "---\n",
  "[",
  "{",
  ": ",
  "- ",
  "? ",
  "|\n",
  "${",
  "$",
  '"',
];
const settings = [
  "web",
  "db",
  "host",
  "service:web",
  "compose.yaml",
  "./site",
  "1-65535",
  "80:80/udp",
  "::",
  "1e9h",
  "9999g",
];

const read = (files: TestFiles) => outcomeOf(() => converted(files), ComposeError);

it("a project with damaged text is converted or refused", fuzzTimeout, () =>
  fuzz({
    seeds: 100,
    generate(random) {
      const name = pick(random, ["compose.yaml", "compose.yaml", "more.yaml", ".env"] as const);
      return { ...sample, [name]: mutateBytes(random, Buffer.from(sample[name]), syntax) };
    },
    read,
  }),
);

it("a project with wrong values is converted or refused", fuzzTimeout, () => {
  const model: unknown = parse(compose, { merge: true });
  return fuzz({
    seeds: 150,
    generate: (random) => ({ ...sample, "compose.yaml": JSON.stringify(mutateValue(random, model, settings)) }),
    read,
  });
});
