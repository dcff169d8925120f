/** Keeps the table of `docs/references.md` complete: every name that users can write is in it, or is known to be plain. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { fieldsWithoutEffect } from "#api/effects/fields-without-effect.ts";
import { fieldsOf, unwrap } from "#api/meta/schema-walk.ts";
import { ingressSettingNames } from "#capabilities/ingress/contract/ingress-settings.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { kindsRow, readReferenceTable } from "#test/support/reference-table.ts";

const table = readReferenceTable();
const listed = Array.from(table.values()).flat();
const plain = readFileSync(join(import.meta.dirname, "plain-names.txt"), "utf8")
  .replace(/^#.*$/gm, "")
  .split(/\s+/)
  .filter((name) => name !== "");

type Schema = Parameters<typeof unwrap>[0];

/** Lists the innermost fields. A field with a row counts as a whole. Fields without effect count once they have one. */
function fieldsWithin(schema: Schema, left: readonly string[] = []): readonly string[] | undefined {
  const unwrapped = unwrap(schema);
  const { def, meta } = unwrapped;
  if (def.type === "array") return fieldsWithin(def.element);
  if (meta.values !== undefined) return fieldsWithin(meta.values);
  const fields = fieldsOf(unwrapped);
  if (fields === undefined) return undefined;
  const { definition = "" } = meta;
  return Object.entries(fields).flatMap(([field, inner]) => {
    const name = `${definition.split(".").at(-1)}.${field}`;
    if (listed.includes(name)) return name;
    const hasNoEffect = fieldsWithoutEffect[definition]?.[field] !== undefined;
    return left.includes(field) || hasNoEffect ? [] : (fieldsWithin(inner) ?? name);
  });
}

function usersFields(): readonly string[] {
  return builtInKinds.stored.flatMap(({ kind, schema }) =>
    table.get(kindsRow)?.includes(kind) ? kind : (fieldsWithin(schema, ["apiVersion", "kind", "status"]) ?? []),
  );
}

/** Finds the keys with a domain in the program's texts: whole ones, and the prefixes of those that it computes. */
function annotationKeys(): readonly string[] {
  const source = join(import.meta.dirname, "../../src");
  const key = /["`]((?:[a-z][\w-]*\.)+(?:io|tf|cilium|org|com|sh|dev)\/(?!v\d)[\w.-]*)(?:["`]|\$\{)/g;
  const inSource = globSync("**/*.ts", { cwd: source })
    .filter((path) => !/\.test\.ts$|^(cli|dashboard|doctor)\/|\/(cli|dashboard)\//.test(path))
    .flatMap((path) => {
      const code = readFileSync(join(source, path), "utf8").replace(/^\s*(\/\/|\/?\*).*$/gm, "");
      return Array.from(code.matchAll(key), ([, name = ""]) => name);
    });
  return [...inSource, ...ingressSettingNames.map((name) => `ingress.bramble.io/${name}`)];
}

const existing = new Set([...usersFields(), ...annotationKeys()]);

it("every kind, field and annotation has a row in docs/references.md, or is listed in plain-names.txt", () => {
  const known = new Set([...listed, ...plain]);
  expect(Array.from(existing.difference(known)).sort()).toEqual([]);
});

it("both lists have only names that exist, and each name once", () => {
  const names = [...listed, ...plain];
  expect(names.filter((name, index) => !existing.has(name) || names.indexOf(name) !== index)).toEqual([]);
});
