import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const root = join(import.meta.dirname, "../..");
const read = (path: string) => readFileSync(join(root, path), "utf8");

/** A declaration names its controller first. Those that several kinds share take the name. */
const declaredName = /(?:defineController\(context, \{|new Controller\(\{ \.\.\.context,)\s*name(?:: "([^"]+)")?,/g;
const passedName = /\b(?:condition|replica|rollout)Controller\(\s*\w+,\s*\w+,\s*"([^"]+)"/g;

it("the table in docs/design/controllers.md lists every controller, and no other", () => {
  const source = globSync("src/{capabilities/*/leader,controllers,migrations,scheduler}/**/*.ts", { cwd: root })
    .filter((path) => !path.endsWith(".test.ts"))
    .map(read)
    .join("\n");
  const declarations = [...source.matchAll(declaredName)];
  expect(declarations).toHaveLength(source.match(/\b(defineController|new Controller)[(<]/g)?.length ?? 0);
  const names = [...declarations, ...source.matchAll(passedName)].flatMap(([, name]) => name ?? []);

  const [, table = ""] = /^## The controllers\n(.*?)^## /ms.exec(read("docs/design/controllers.md")) ?? [];
  const listed = table.split("\n").flatMap((row) => row.split("|")[1]?.match(/(?<=`)[a-z/-]+(?=`)/g) ?? []);
  expect(listed.toSorted()).toEqual(names.toSorted());
});
