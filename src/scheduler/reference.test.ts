/** The scheduler's decisions for any small fleet, compared with a reference that asks every pod about every other. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import {
  possibleBoards,
  type SimpleBoard,
  type SimplePod,
  type Term,
} from "#test/support/scheduler/reference-scheduler.ts";
import { planPlacement } from "./plan.ts";

const hostname = "kubernetes.io/hostname";
const app = fc.constantFrom("a", "b");
const zone = fc.constantFrom("barn", "field");
const term = fc.record({ app, topologyKey: fc.constantFrom("zone", hostname) });
const few = <T>(item: fc.Arbitrary<T>) =>
  fc.oneof({ weight: 2, arbitrary: fc.constant([]) }, fc.array(item, { maxLength: 2 }));
const pod: fc.Arbitrary<SimplePod> = fc.record({
  app,
  cpu: fc.integer({ min: 0, max: 2 }),
  zone: fc.option(zone, { nil: undefined, freq: 3 }),
  toleratesWet: fc.boolean(),
  near: few(term),
  away: few(term),
  // Kubernetes allows each key once.
  spread: fc.uniqueArray(
    fc.record({ app, topologyKey: fc.constantFrom("zone", hostname), maxSkew: fc.constantFrom(1, 2) }),
    {
      maxLength: 2,
      selector: ({ topologyKey }) => topologyKey,
    },
  ),
});
const fleet: fc.Arbitrary<readonly SimpleBoard[]> = fc
  .array(
    fc.record({
      zone: fc.option(zone, { nil: undefined, freq: 4 }),
      cpu: fc.integer({ min: 1, max: 4 }),
      isWet: fc.boolean(),
      isCordoned: fc.integer({ min: 0, max: 5 }).map((value) => value === 0),
      pods: fc.array(pod, { maxLength: 3 }),
    }),
    { minLength: 1, maxLength: 4 },
  )
  .map((boards) =>
    boards.map(({ zone: place, ...board }, index) => ({
      ...board,
      labels: { [hostname]: `b${index}`, ...(place !== undefined && { zone: place }) },
    })),
  );

const podTerm = ({ app: name, topologyKey }: Term) => ({ topologyKey, labelSelector: { matchLabels: { app: name } } });
const required = (terms: readonly Term[]) =>
  terms.length === 0 ? undefined : { requiredDuringSchedulingIgnoredDuringExecution: terms.map(podTerm) };

function realPod(name: string, simple: SimplePod) {
  const resources = simple.cpu === 0 ? {} : { requests: { cpu: `${simple.cpu}` } };
  return makePod(name, {
    metadata: { labels: { app: simple.app } },
    spec: {
      containers: [{ name: "main", image: "hello:1", resources }],
      affinity: { podAffinity: required(simple.near), podAntiAffinity: required(simple.away) },
      topologySpreadConstraints: simple.spread.map(({ maxSkew, ...each }) => ({
        ...podTerm(each),
        maxSkew,
        whenUnsatisfiable: "DoNotSchedule",
      })),
      ...(simple.zone !== undefined && { nodeSelector: { zone: simple.zone } }),
      ...(simple.toleratesWet && { tolerations: [{ key: "wet", operator: "Exists" }] }),
    },
  });
}

it("binds a pod to a board that the reference allows, and to none only where it allows none", async () => {
  let bound = 0;
  let refused = 0;
  await fc.assert(
    fc.property(pod, fleet, (simple, boards) => {
      const candidates = boards.map(({ labels, cpu, isWet, isCordoned, pods }, index) => ({
        node: makeNode(`b${index}`, {
          metadata: { labels },
          spec: {
            ...(isCordoned && { unschedulable: true }),
            ...(isWet && { taints: [{ key: "wet", effect: "NoSchedule" }] }),
          },
          status: { allocatable: { cpu: `${cpu}`, memory: "1Gi", pods: "110" } },
        }),
        pods: pods.map((other, at) => realPod(`p${index}-${at}`, other)),
      }));
      const placement = { pod: realPod("new", simple), volumes: [], namespaceLabels: () => ({}) };
      const decision = planPlacement(placement, candidates);
      const possible = possibleBoards(simple, boards).map(({ labels }) => labels[hostname]);
      if (decision.kind === "bind") {
        bound += 1;
        expect(possible).toContain(decision.nodeName);
      } else {
        refused += 1;
        expect(possible).toEqual([]);
      }
    }),
    { numRuns: 1_000 },
  );
  expect(Math.min(bound, refused)).toBeGreaterThan(100);
});
