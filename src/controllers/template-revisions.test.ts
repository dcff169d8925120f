import { describe, expect, it } from "vitest";
import type { ControllerRevision } from "#api/kinds/apps/controller-revision.ts";
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { hashLabel, templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { templateOf } from "#api/rules/template-revision.ts";
import { applyStrategicMergePatch } from "#api-machinery/patch/strategic-merge-patch.ts";
import { makeDaemonSet } from "#test/support/client/objects.ts";
import { planRevisions } from "./template-revisions.ts";

const withImage = (image: string, spec = {}): DaemonSet =>
  makeDaemonSet("web", {
    spec: { template: { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "c", image }] } }, ...spec },
  });

/** The revisions of a set that had these images, one after the other. */
function historyOf(...images: string[]): ControllerRevision[] {
  return images.reduce<ControllerRevision[]>((revisions, image) => {
    const set = withImage(image);
    const { create, promote } = plan(set, revisions);
    const others = revisions.filter(({ metadata }) => metadata.name !== promote?.metadata.name);
    return [...others, ...(create === undefined ? [] : [create]), ...(promote === undefined ? [] : [promote])];
  }, []);
}

function plan(set: DaemonSet, owned: ControllerRevision[], podHashes: string[] = [], taken: string[] = []) {
  return planRevisions({
    workload: set,
    hash: templateHash(set),
    hashLabel,
    owned,
    isInUse: ({ metadata }) => podHashes.includes(metadata.labels?.[hashLabel] ?? ""),
    isTaken: (name) => taken.includes(name),
  });
}

describe("planRevisions", () => {
  it("keeps the current template, once", () => {
    const set = withImage("a");
    const { create } = plan(set, []);
    expect(create).toMatchObject({
      revision: 1,
      metadata: { namespace: "default", labels: { app: "web", [hashLabel]: templateHash(set) } },
    });
    expect(create?.metadata.name).toBe(`web-${templateHash(set)}`);
    expect(plan(set, create === undefined ? [] : [create])).toEqual({
      create: undefined,
      promote: undefined,
      remove: [],
      collisions: 0,
    });
  });

  it("has the template as Kubernetes writes it, byte for byte", () => {
    const container = [
      '{"image":"a","imagePullPolicy":"Always","name":"c","resources":{}',
      '"terminationMessagePath":"/dev/termination-log","terminationMessagePolicy":"File"}',
    ].join();
    const spec = [
      `{"containers":[${container}],"dnsPolicy":"ClusterFirst","restartPolicy":"Always"`,
      '"schedulerName":"default-scheduler","securityContext":{},"terminationGracePeriodSeconds":30}',
    ].join();
    expect(JSON.stringify(plan(withImage("a"), []).create?.data)).toBe(
      `{"spec":{"template":{"$patch":"replace","metadata":{"creationTimestamp":null,"labels":{"app":"web"}},"spec":${spec}}}}`,
    );
  });

  it("counts up, and gives an older template that is current again the highest number", () => {
    expect(historyOf("a", "b").map(({ revision }) => revision)).toEqual([1, 2]);
    expect(historyOf("a", "b", "a").map(({ revision }) => revision)).toEqual([2, 3]);
  });

  it("drops the oldest beyond the limit, but none that a pod still runs", () => {
    const owned = historyOf("a", "b", "c", "d");
    const set = withImage("d", { revisionHistoryLimit: 1 });
    expect(plan(set, owned).remove.map(({ revision }) => revision)).toEqual([1, 2]);
    expect(plan(set, owned, [templateHash(withImage("a"))]).remove.map(({ revision }) => revision)).toEqual([2]);
    expect(plan(withImage("d", { revisionHistoryLimit: 0 }), owned).remove).toHaveLength(3);
  });

  it("takes another name where somebody else's revision has it", () => {
    const set = withImage("a");
    const name = `web-${templateHash(set)}`;
    const first = plan(set, [], [], [name]);
    expect(first.create?.metadata.name).not.toBe(name);
    expect(first.collisions).toBe(1);
    const second = plan(set, [], [], [name, first.create?.metadata.name ?? ""]);
    expect(second.create?.metadata.name).not.toBe(first.create?.metadata.name);
    expect(second.collisions).toBe(2);
    // It is found by its hash.
    expect(plan(set, first.create === undefined ? [] : [first.create], [], [name]).create).toBeUndefined();
  });

  it("holds what takes the set back to it, whatever was added since", () => {
    const before = withImage("a");
    const { create } = plan(before, []);
    const after = withImage("b");
    const { template } = after.spec;
    const grown = {
      ...after,
      spec: { ...after.spec, template: { ...template, spec: { ...template.spec, hostNetwork: true } } },
    };
    const back = applyStrategicMergePatch(grown, create?.data, daemonSetResource.schema);
    expect(back).toEqual(before);
    expect(create && templateOf(create)).toEqual(before.spec.template);
  });
});
