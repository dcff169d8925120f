/** Writes the served kinds, the parts of Bramble that use them, and the fields without effect as Markdown. */
import type { WithoutEffect } from "#api/effects/fields-without-effect.ts";
import { fieldsWithoutEffect } from "#api/effects/fields-without-effect.ts";
import { type AnyResource, apiVersionOfResource, qualifiedPlural } from "#api/resource.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { kindEffect } from "./kind-effects.ts";

const { resources } = builtInKinds;

/** `docs/kinds.md`. */
export function kindsDocument(): string {
  const kinds = [...Map.groupBy(resources, kindOf).values()].sort(([one], [other]) =>
    (one?.kind ?? "").localeCompare(other?.kind ?? ""),
  );
  return `${[
    "# Kinds and fields",
    "The API also accepts fields that have no effect yet, so that you can use existing manifests.\n" +
      "`kubectl` prints a warning when you use one of them.",
    "This page is generated from the kinds and `src/api/effects` by `node scripts/kinds-docs.ts`.",
    "## Kinds",
    table(["kind", "served as", "used by"], joinEqualRows(kinds.map(kindRow))),
    "Kinds of a CustomResourceDefinition are used by their own controllers.",
    "## Fields without effect yet",
    table(["field", "behaviour"], joinEqualRows(Object.entries(fieldsWithoutEffect).flatMap(fieldRows))),
  ].join("\n\n")}\n`;
}

/** Versions of older books are shown with the kind that they become. */
function kindOf(resource: AnyResource): string {
  return qualifiedPlural((resource.isHidden && resource.conversion?.stored) || resource);
}

function kindRow(versions: readonly AnyResource[]): readonly string[] {
  const [newest] = versions;
  const effect = newest === undefined ? undefined : kindEffect(newest);
  if (newest === undefined || effect === undefined) throw new TypeError("every kind has its effect");
  const served = versions.map((version) => `\`${apiVersionOfResource(version)}\``).join(", ");
  return [newest.kind, served, effect];
}

function fieldRows([definition, fields]: readonly [string, Readonly<Record<string, WithoutEffect>>]) {
  const within = definition.split(".").at(-1);
  return Object.entries(fields).map(([field, without]) => [
    `\`${within}.${field}\`${exceptions(without)}`,
    without.instead,
  ]);
}

/** Makes one row of those that differ only in their first cell. */
function joinEqualRows(rows: readonly (readonly string[])[]): readonly (readonly string[])[] {
  const groups = Map.groupBy(rows, (cells) => cells.slice(1).join("|"));
  return Array.from(groups.values(), (equal) => [equal.map(([name]) => name).join(", "), ...(equal[0] ?? []).slice(1)]);
}

function exceptions({ except = [], only }: WithoutEffect): string {
  if (only !== undefined) return ` ${only.when}`;
  const quoted = (values: readonly unknown[]) => values.map((value) => `\`${value}\``).join(" and ");
  return except.length === 0 ? "" : ` other than ${quoted(except)}`;
}

function table(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  return [heads, heads.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
