/** Checks the projects, answers and table of the comparison with Docker Compose, without running a container. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { readAnswers } from "#test/lab/compose-comparison/answers.ts";
import { knownDifferences } from "#test/lab/compose-comparison/known-differences.ts";
import { canCombine, listParts } from "#test/lab/compose-comparison/pack-pairs.ts";
import { type Project, parseComposeFile, readProjects } from "#test/lab/compose-comparison/projects.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

const read = (path: string) => readFileSync(join(import.meta.dirname, "../..", path), "utf8");
const projects = readProjects();
const notRun = parseComposeFile(read("test/lab/compose-comparison/not-run.compose.yaml"));

function findProject(name: string): Project {
  const project = projects.find((each) => each.name === name);
  if (project === undefined) throw new Error(`there is no project ${name}`);
  return project;
}

/** The values at a key, or at all keys for `*`. The items of a list count as the list. */
function findValues(values: readonly unknown[], key: string): unknown[] {
  return values.flat().flatMap((value) => {
    if (typeof value !== "object" || value === null) return [];
    if (key === "*") return Object.values(value);
    return Object.hasOwn(value, key) ? [Reflect.get(value, key)] : [];
  });
}

it("uses every key of the specification", () => {
  const keys = read("test/lab/compose-comparison/specification-keys.txt").match(/^[^#\n].*/gm) ?? [];
  const files = [notRun, ...projects.map(({ text }) => parseComposeFile(text))];
  expect(keys).toContain("services.*.ulimits.*.soft");
  expect(keys.filter((key) => key.split(".").reduce<unknown[]>(findValues, files).length === 0)).toEqual([]);
});

it("brings every two services of `keys` together that Docker accepts in one", () => {
  const singles = Object.entries(findProject("keys").services);
  const packs = Object.values(findProject("pairs").services).map(listParts);
  const apart = singles.flatMap(([name, fields]) =>
    singles
      .filter(([other, second]) => other !== name && canCombine(fields, second))
      .filter(([other]) => !packs.some((parts) => parts.includes(name) && parts.includes(other)))
      .map(([other]) => `${name} and ${other}`),
  );
  expect(apart).toEqual([]);
});

it.for(Object.keys(notRun.services))("refuses %s or warns of it", (key) => {
  const text = JSON.stringify({ ...notRun, services: { app: notRun.services[key] } });
  let messages: string;
  try {
    messages = converted(text).notes.join("\n");
  } catch (error) {
    messages = messageOf(error);
  }
  expect(messages).toContain(key);
});

it.for(projects)("has recorded answers for each stage of $name", ({ name, stages }) => {
  expect(Object.keys(readAnswers(name)).sort()).toEqual(["start", ...stages].sort());
});

it("has the manual's table for its known differences, with each warning", () => {
  const [, section = ""] = /^## Differences from Docker Compose$(.*?)^## /ms.exec(read("docs/compose-keys.md")) ?? [];
  const rows = [...section.matchAll(/^\| (.*?) \|.*\| (yes|no) \|$/gm)].map(([, row, warns]) => `${row}: ${warns}`);
  const known = knownDifferences.map(({ row, warning }) => `${row}: ${warning === undefined ? "no" : "yes"}`);
  expect(rows).toEqual([...new Set(known)]);
});
