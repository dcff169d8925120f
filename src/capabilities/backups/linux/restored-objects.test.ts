import { expect, it } from "vitest";
import { nodeSchema } from "#api/kinds/node.ts";
import { decodeObject } from "#apiserver/storage/object-codec.ts";
import {
  beginWithAnnotation,
  discardAnnotation,
  emptyStartPrefix,
} from "#capabilities/volumes/contract/volume-names.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { planRestoreChanges, putMutation } from "./restored-objects.ts";

it("marks the volumes of a restored snapshot as created, and calls an old order to start empty off", async () => {
  const api = await TestApi.open();
  const annotations = { [beginWithAnnotation]: `${emptyStartPrefix}1` };
  await api.send("POST", "/api/v1/persistentvolumes", {
    metadata: { name: "db", labels: { "bramble.io/board": "shed" }, annotations },
    spec: { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, hostPath: { path: "/db" } },
  });
  const [change] = await planRestoreChanges(api.store.reader);
  const volume = change?.type === "put" ? decodeObject(change.value, api.store.reader.revision) : undefined;
  expect(volume?.metadata.annotations).toEqual({ "bramble.io/created": "true" });
});

it("calls a drain and an order to discard directories off, and leaves the board cordoned", async () => {
  const api = await TestApi.open();
  const node = nodeSchema.parse({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "shed", annotations: { [discardAnnotation]: "pvc-1" } },
    spec: { unschedulable: true, drain: { id: "1" } },
    status: { drain: { id: "1", phase: "Draining", message: "", pods: [], moves: [], left: [] } },
  });
  await api.store.transact({ compares: [], mutations: [putMutation(node)] });
  const [change] = await planRestoreChanges(api.store.reader);
  const kept = nodeSchema.parse(change?.type === "put" && decodeObject(change.value, api.store.reader.revision));
  expect(kept.spec).toEqual({ unschedulable: true });
  expect(kept.metadata.annotations?.[discardAnnotation]).toBeUndefined();
  expect(kept.status.drain).toMatchObject({ phase: "Failed", message: expect.stringContaining("bramble drain shed") });
});
