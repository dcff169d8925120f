import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { findAbandonedData } from "../left-data.ts";

const global = (volumes: string) => `{image: db, volumes: [${volumes}], deploy: {mode: global}}`;
const file = `services: {db: ${global("conf:/conf, rows:/rows")}}\nvolumes: {conf: , rows: {labels: {bramble.io/size: 5Gi}}}`;

it("makes a global service's named volume a claim of each board, which begins with the image's files", () => {
  const { template, names, notes } = converted(file);
  expect(template("db").spec.volumes).toEqual(
    ["conf", "rows"].map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  );
  expect(template("db").metadata.annotations).toMatchObject({
    "bramble.io/per-board-claims": "conf,rows=5Gi",
    "bramble.io/fill-from-image": "conf,rows",
  });
  expect(names.join()).not.toContain("PersistentVolumeClaim");
  expect(notes).toEqual([]);
});

it("refuses a replicated service that expects to share such a volume", () => {
  const divided = `services: {db: ${global("a:/a")}, dump: {image: b, volumes: [a:/a]}}\nvolumes: {a: }`;
  expect(() => converted(divided)).toThrow("dump would not see what db writes to a");
});

it("finds no abandoned data when a folder of 0.9.0 becomes the claim, but does when the service stops being global", () => {
  const set = converted(file).find("DaemonSet", "db");
  const former = structuredClone(set);
  former.spec.template.metadata.annotations = {};
  former.spec.template.spec.volumes = ["conf", "rows"].map((name) => ({
    name,
    hostPath: { path: `/var/lib/bramble-compose/home/${name}`, type: "DirectoryOrCreate" },
  }));
  const change = { key: "home", inactive: [], live: [former] };
  expect(findAbandonedData({ ...change, objects: [set] })).toEqual([]);
  const objects = converted(file.replace(", deploy: {mode: global}", "")).all;
  expect(findAbandonedData({ ...change, objects })[0]?.text).toContain("Its data stays in the claims conf.BOARD");
});
