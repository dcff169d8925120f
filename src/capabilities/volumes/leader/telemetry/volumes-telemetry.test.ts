import { expect, it } from "vitest";
import { persistentVolumeSchema } from "#api/kinds/persistent-volume.ts";
import { type AttentionPlan, planAttention, type TroubleView } from "#telemetry/attention/plan.ts";
import { makeClaim, makeNode } from "#test/support/client/objects.ts";
import { now, nowMs, summary } from "#test/support/telemetry/sample-troubles.ts";
import { volumeTroubles } from "./volumes-telemetry.ts";

function look(view: Partial<TroubleView>, before: AttentionPlan["attentions"] = new Map()) {
  const empty: TroubleView = {
    nodes: [],
    presence: () => ({ state: "online" }),
    metrics: () => undefined,
    isVoter: () => false,
    pods: [],
    applications: [],
    services: [],
    claims: [],
    volumes: [],
    nowMs,
  };
  return planAttention({ ...empty, ...view }, [volumeTroubles], before);
}

const volumes = (persistentVolumeReclaimPolicy: string): Partial<TroubleView> => ({
  volumes: [
    persistentVolumeSchema.parse({
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: "pv-1" },
      spec: {
        persistentVolumeReclaimPolicy,
        accessModes: ["ReadWriteOnce"],
        capacity: { storage: "1Gi" },
        hostPath: { path: "/srv/data" },
      },
      status: { phase: "Released" },
    }),
  ],
});

it.each<[string, Partial<TroubleView>, string[]]>([
  ["a volume whose data stays without a claim", volumes("Retain"), [`volume.pv-1 warning ${now}`]],
  ["no volume that the fleet removes by itself", volumes("Delete"), []],
])("a person should look at %s", (_, view, found) => {
  expect(summary(look(view))).toEqual(found);
});

it("a claim is full from 90 % of its size until it is below 85 %, and when its disk is", () => {
  const using = (usedBytes: number, freeBytes = 2 ** 30) => ({
    claims: [{ namespace: "shop", name: "data", capacityBytes: 100, usedBytes, freeBytes }],
  });
  const { attentions } = look(using(90));
  expect(summary(look(using(89)))).toEqual([]);
  expect(summary(look(using(85), attentions))).toEqual([`claim.shop.data warning ${now}`]);
  expect(summary(look(using(84), attentions))).toEqual([]);
  expect(summary(look(using(1, 4096)))).toEqual([`claim.shop.data critical ${now}`]);
});

it("data that was put aside should be kept while its claim has lost its own, unless it is lost too", () => {
  const status = { conditions: [{ type: "bramble.io/DataMissing", status: "True", message: "b2 was removed" }] };
  const metadata = { annotations: { "bramble.io/aside-of": "data" } };
  const allClaims = [
    makeClaim("data", { status }),
    makeClaim("kept", { metadata }),
    makeClaim("lost", { metadata, status }),
  ];
  expect(Object.fromEntries(look({ allClaims }).attentions)).toEqual({
    "data.default.data": expect.objectContaining({ severity: "critical" }),
    "copy.default.kept": expect.objectContaining({ advice: expect.stringContaining("Keep it") }),
    "data.default.lost": expect.objectContaining({ severity: "warning", advice: "b2 was removed" }),
  });
});

it("a second directory that a pod uses is a problem of its claim, and is not offered for discarding", () => {
  const report = JSON.stringify({ strays: [{ id: "0000000a", name: "pv-1", isUsed: true }] });
  const nodes = [makeNode("b2", { metadata: { annotations: { "bramble.io/volumes": report } } })];
  const status = { conditions: [{ type: "bramble.io/Split", status: "True", message: "on b1 and b2" }] };
  const { attentions } = look({ nodes, allClaims: [makeClaim("data", { status })] });
  expect(attentions.get("split.default.data")?.advice).toBe("on b1 and b2");
  expect(attentions.has("node.b2.strays")).toBe(false);
});
