import { expect, it } from "vitest";
import { composeExternal } from "./07-compose-external.ts";

const external = "bramble.io/compose-external";
const rules = { "bramble.io/compose-rules": "4" };
const folder = "/var/lib/bramble-compose/shop/data";

it.each([
  ["PersistentVolumeClaim", rules, ""],
  ["PersistentVolumeClaim", { ...rules, [external]: "true" }, "true"],
  ["PersistentVolumeClaim", {}, undefined],
  ["DaemonSet", { [external]: `logs,${folder}` }, `logs,${folder},data`],
  ["DaemonSet", rules, undefined],
])("a %s with %j gets %j, once", (kind, annotations, expected) => {
  const migrated = composeExternal.migrateObject({ apiVersion: "v1", kind, metadata: { name: "a", annotations } });
  expect(migrated.metadata.annotations?.[external]).toBe(expected);
  expect(composeExternal.migrateObject(migrated)).toBe(migrated);
});
