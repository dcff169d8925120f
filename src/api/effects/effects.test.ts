/** Keeps the lists of what has no effect true: of every field that the API accepts, somebody must have said which it is. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { kindEffect } from "#scripts/kind-effects.ts";
import { fieldsOf, unwrap } from "../meta/schema-walk.ts";
import { type AnyResource, qualifiedPlural } from "../resource.ts";
import { fieldsWithoutEffect } from "./fields-without-effect.ts";

const { resources } = builtInKinds;

const source = join(import.meta.dirname, "../..");

/** What describes, judges or shows fields without giving them an effect. */
const describing =
  /^(api\/(effects|kinds|rules\/pod-security|validation)|api-machinery|cli|dashboard|doctor|telemetry(?!\/(alerts|destinations)))\//;

/** The program's text without comments, as far as it acts upon objects. */
const acting = readdirSync(source, { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".ts") && !file.endsWith(".test.ts") && !describing.test(file))
  .map((file) => readFileSync(join(source, file), "utf8").replace(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, ""))
  .join("\n");
const words = new Set(acting.match(/\w+/g));

/** Fields by definition, of all that can be within objects of these kinds, down to fields without effect. */
function fieldsWithin(kinds: readonly AnyResource[]): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  const walk = (schema: Parameters<typeof unwrap>[0], left: readonly string[] = []): void => {
    const unwrapped = unwrap(schema);
    const { def, meta } = unwrapped;
    const fields = fieldsOf(unwrapped);
    if (def.type === "array") walk(def.element);
    else if (meta.values !== undefined) walk(meta.values);
    if (fields === undefined || meta.definition === undefined || found.has(meta.definition)) return;
    const names = Object.keys(fields).filter((name) => !left.includes(name));
    found.set(meta.definition, names);
    for (const name of names) {
      const field = fields[name];
      if (field !== undefined && fieldsWithoutEffect[meta.definition]?.[name] === undefined) walk(field);
    }
  };
  for (const { schema } of kinds) walk(schema, ["apiVersion", "kind", "metadata", "status"]);
  return found;
}

const hasEffect = (resource: AnyResource) => kindEffect(resource) !== undefined;
const accepted = fieldsWithin(builtInKinds.stored.filter(hasEffect));

/** Fields for clients alone, fields that parsing itself gives their effect, and fields that Kubernetes ignores, too. */
const readByNobody = [
  /^(ConfigMapNodeConfigSource|LeaseSpec|WindowsSecurityContextOptions)\./,
  /^(NodeSpec\.(configSource|externalID|providerID)|CustomResourceDefinitionSpec\.preserveUnknownFields)$/,
  /^(CSIStorageCapacity|VolumeAttributesClass|FileKeySelector)\.|^EnvVarSource\.fileKeyRef$/,
  /^(CustomResourceConversion\.webhook|JobSpec\.manualSelector)$/,
  /^(Endpoint\.deprecatedTopology|Event\.related|Secret\.stringData|.*SecurityContext\.windowsOptions)$/,
];

/** Names of fields without effect that the program reads all the same: another field's, or for another purpose. */
const readForOtherReasons = new Set([
  ...["claims", "clusterTrustBundle", "csi", "dataSource", "dataSourceRef", "glusterfs", "hints"],
  ...[
    "image",
    "loadBalancerIP",
    "medium",
    "mountOptions",
    "name",
    "persistentVolumeReclaimPolicy",
    "restartPolicy",
    "priorityClassName",
    "parameters",
    "spec",
    "storageClassName",
    "sysctls",
  ],
]);

const shortName = (definition: string, field: string) => `${definition.split(".").at(-1)}.${field}`;
const withoutEffect = (definition: string) => fieldsWithoutEffect[definition] ?? {};

describe("effects of kinds", () => {
  it("are known of every kind that is served", () => {
    expect(resources.filter((resource) => kindEffect(resource) === undefined).map(qualifiedPlural)).toEqual([]);
  });
});

describe("effects of fields", () => {
  // A new field shows here: write it into `src/api/effects`, or see that it has its effect and run this with `--update`.
  it("are known of every field", async () => {
    const lines = [...accepted].map(([definition, fields]) => {
      const effective = fields.filter((field) => withoutEffect(definition)[field] === undefined);
      return `${definition}: ${effective.sort().join(" ")}\n`;
    });
    await expect(lines.sort().join("")).toMatchFileSnapshot("testdata/fields-with-effect.txt");
  });

  it("are not claimed of a field that no code names", () => {
    const unread = [...accepted].flatMap(([definition, fields]) =>
      fields
        .filter((field) => withoutEffect(definition)[field] === undefined && !words.has(field))
        .map((field) => shortName(definition, field)),
    );
    expect(unread.filter((field) => !readByNobody.some((rule) => rule.test(field)))).toEqual([]);
  });

  it("are not denied of a field that code has begun to read", () => {
    const read = Object.entries(fieldsWithoutEffect).flatMap(([definition, fields]) =>
      Object.keys(fields)
        .filter((field) => words.has(field) && !readForOtherReasons.has(field))
        .map((field) => shortName(definition, field)),
    );
    expect(read, "take it out of src/api/effects if it has its effect now").toEqual([]);
  });

  it("are denied of no field that does not exist", () => {
    const existing = fieldsWithin(builtInKinds.stored);
    const unknown = Object.entries(fieldsWithoutEffect).flatMap(([definition, fields]) =>
      Object.keys(fields)
        .filter((field) => existing.get(definition)?.includes(field) !== true)
        .map((field) => shortName(definition, field)),
    );
    expect(unknown).toEqual([]);
  });
});
