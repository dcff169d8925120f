/** Boards that are upgraded: today's code opens what each format's first release stored, and finds all of it. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { configMapResource } from "#api/kinds/config-map.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { ApiClient } from "#client/api-client.ts";
import { restoreFleet } from "#daemon/commands/restore.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { silentLogger as log } from "#lib/logger.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { boardCipher } from "#platform/level/board-cipher.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import { sliceKey } from "#protocol/board-link.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { askVoter, fixtures, fleetsOfTwo, unpackFixture } from "./stored-fleet.ts";

const formats = readdirSync(fixtures).filter((name) => name.startsWith("format-"));
const shop = { namespace: "shop" };

async function expectEverything(client: ApiClient, stored: readonly string[]): Promise<void> {
  const lampPath = "/apis/example.org/v1/namespaces/shop/lamps/kitchen";
  const found = ["example.org/lamps/shop/kitchen"];
  for (const resource of builtInKinds.stored) {
    for (const { metadata } of (await client.list(resource)).items) {
      const { namespace, name } = metadata;
      const group = resource.group === "" ? "core" : resource.group;
      found.push([group, resource.plural, ...(namespace === undefined ? [] : [namespace]), name].join("/"));
    }
  }
  expect(found.sort()).toEqual(stored.toSorted());
  const lamp = await eventually("the definition is served", async () => {
    const reply = await client.transport.request({ method: "GET", path: lampPath });
    return reply.status === 200 && reply.body;
  });
  expect(lamp).toMatchObject({ spec: { watts: 7 } });
  const secret = await client.get(secretResource, { ...shop, name: "password" });
  expect(secret.data).toEqual({ word: Buffer.from("not-a-real-one").toString("base64") });
  const settings = await client.get(configMapResource, { ...shop, name: "settings" });
  expect(settings).toMatchObject({
    metadata: { annotations: { note: "changed-after-the-checkpoint" } },
    data: { colour: "green", greeting: "Grüße" },
    binaryData: { logo: "AAECAw==" },
  });
}

describe.each(formats)("what a board has in %s", (format) => {
  const stored = readFileSync(join(fixtures, format, "objects.txt"), "utf8")
    .trim()
    .split("\n");
  const hasEverything = (client: ApiClient) => expectEverything(client, stored);

  let dataDir: string;
  beforeEach(() => {
    dataDir = unpackFixture(format, "data.tar.gz");
  });

  it("opens as a voter's log and state, with every object", () => askVoter(dataDir, hasEverything));

  it("opens as a snapshot, from which the fleet is founded anew", async () => {
    const copy = join(dataDir, "copy");
    const ports = { api: 6443, mqtt: 8883, wireguard: 51820, telemetry: 8884 };
    const path = join(dataDir, "fleet.snapshot");
    await restoreFleet({ dataDir: copy, path, fleet: "copy", name: "b9", address: "10.99.0.9", ports }, () => {});
    // A restore ends the credentials that may have been revoked since.
    const kept = stored.filter((key) => !/^core\/secrets\/.*\/(bootstrap-token|dashboard-(link|device))-/.test(key));
    await askVoter(copy, (client) => expectEverything(client, kept));
  });

  // `stored-boards.test.ts` opens the slices of fleets with two boards.
  if (fleetsOfTwo.some((fleet) => fleet.format === format)) return;
  it("opens as a board's slice", async () => {
    const { keyPem } = await new FleetDirectory(dataDir).readPki();
    const store = await LevelSliceStore.open(join(dataDir, "slice"), boardCipher(keyPem), log);
    const slice = (await store.load()) ?? [];
    const pods = stored.filter((object) => object.startsWith("core/pods/")).map((object) => object.slice(10));
    expect(slice.map(sliceKey)).toEqual([
      "ConfigMap shop/kube-root-ca.crt",
      "ConfigMap shop/settings",
      "Fleet /fleet",
      "Node /b1",
      expect.stringMatching(/^PersistentVolume \/pvc-/),
      "PersistentVolumeClaim shop/data",
      ...pods.map((pod) => `Pod ${pod}`),
      "Secret shop/password",
    ]);
    expect(slice.at(-1)).toMatchObject({ data: { word: Buffer.from("not-a-real-one").toString("base64") } });
    // What all boards share, such as Services, has been kept since the second format.
    const shared = new Set((await store.loadFleet()).map(({ kind }) => kind));
    const kinds = ["EndpointSlice", "Ingress", "IngressClass", "Revisions", "Service"];
    expect([...shared]).toEqual(format === "format-1" ? [] : kinds);
    await store.close();
  });
});
