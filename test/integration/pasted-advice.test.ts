/** Administrators paste the fleet's advice into a shell. Text that a namespace's user has written stays one word there. */
import { expect, it } from "vitest";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import { beginSearch } from "#capabilities/backups/contract/data-search.ts";
import { planSearch } from "#capabilities/backups/leader/search/plan.ts";
import { projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { dataLossCondition } from "#capabilities/compose/contract/image-volumes.ts";
import { waitingPods } from "#telemetry/attention/waiting-pods.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";

const text = "a;echo b";

function buildPod(metadata: object = {}) {
  return podResource.schema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web", namespace: "team", creationTimestamp: "1970-01-01T00:00:00Z", ...metadata },
    spec: { containers: [{ name: "web", image: "web" }] },
    status: { phase: "Pending" },
  });
}

it("the name of a pod's owner", () => {
  const ownerReferences = [{ apiVersion: "other/v1", kind: "Job", name: text, uid: "1", controller: true }];
  const { troubles } = waitingPods([buildPod({ ownerReferences })], () => false, 3_600_000);
  expect(Array.from(troubles.values(), ({ command }) => command)).toEqual([`bramble describe -n team 'jobs/${text}'`]);
});

it("the path of an image's VOLUME", () => {
  const condition = dataLossCondition(buildPod(), [{ container: "web", path: `/${text}` }]);
  expect(condition?.message).toContain(`tar -C '/${text}' -cf`);
});

it("the backup that a claim asks for", () => {
  const claim = persistentVolumeClaimResource.schema.parse({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "db", namespace: "team" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  });
  const away: Loose = { metadata: { name: "b1" }, status: {} };
  const step = planSearch({
    claim: beginSearch(claim, "WaitingForKeptBoards", { schedule: text, backup: text, unlessNewer: {} }),
    volume: undefined,
    nodes: [away],
    haveBoardsReported: true,
    unchangedMs: 0,
  });
  expect(step).toMatchObject({ message: expect.stringContaining(`--schedule '${text}' --backup '${text}'`) });
});

it("the name of a Helm release, which does not become an application's name", () => {
  const group = (name: string) =>
    findGroup({ labels: { [projectLabel]: "shop" }, annotations: { "meta.helm.sh/release-name": name } });
  expect([group(text)?.name, group("--server=a")?.name, group("web-1.2")?.name]).toEqual(["shop", "shop", "web-1.2"]);
});
