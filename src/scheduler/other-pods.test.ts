import { describe, expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import { planPlacement } from "./plan.ts";

const host = "kubernetes.io/hostname";
/** Two boards in the barn, one in the attic, one that says of no room. */
const boards = Object.entries({ b1: "barn", b2: "barn", b3: "attic", b4: undefined }).map(([name, room]) =>
  makeNode(name, { metadata: { labels: { [host]: name, ...(room !== undefined && { room }) } } }),
);

type Terms = readonly object[];
type Fields = Readonly<Record<string, unknown>>;
const required = (terms: Terms) => ({ requiredDuringSchedulingIgnoredDuringExecution: terms });
const near = (...terms: Terms) => ({ affinity: { podAffinity: required(terms) } });
const away = (...terms: Terms) => ({ affinity: { podAntiAffinity: required(terms) } });
const spread = (...topologySpreadConstraints: Terms) => ({ topologySpreadConstraints });
const app = (name: string) => ({ labelSelector: { matchLabels: { app: name } } });

const aPod = (name: string, spec: Fields = {}, metadata: Fields = {}) =>
  makePod(name, { metadata: { labels: { app: name }, ...metadata }, spec });
const evenly = (more: object = {}) =>
  spread({ topologyKey: "room", maxSkew: 1, whenUnsatisfiable: "DoNotSchedule", ...app("web"), ...more });

/** The board that `pod` gets, or what its event says after the number of boards; `on` is what runs where already. */
function decide(pod: Pod, on: Readonly<Record<string, readonly Pod[]>> = {}, nodes = boards): string {
  const namespaceLabels = (name: string) => ({ team: name === "default" ? "one" : "other" });
  const candidates = nodes.map((node) => ({ node, pods: on[node.metadata.name] ?? [] }));
  const decision = planPlacement({ pod, volumes: [], namespaceLabels }, candidates);
  return decision.kind === "bind" ? decision.nodeName : decision.message.replace(/^.*available: /, "");
}

const unequal = "node(s) didn't match pod topology spread constraints";
const unlabelled = `1 ${unequal} (missing required label)`;

describe("a pod that wants to be near others", () => {
  const toDb = { topologyKey: "room", ...app("db") };
  it.each<[string, Pod, Readonly<Record<string, readonly Pod[]>>, string]>([
    ["runs in their room", aPod("web", near(toDb)), { b3: [aPod("db")] }, "b3"],
    ["waits for the first of them", aPod("web", near(toDb)), {}, "4 node(s) didn't match pod affinity rules."],
    ["is the first of its own kind", aPod("db", near(toDb)), {}, "b1"],
    ["follows the first of its own kind", aPod("db", near(toDb)), { b3: [aPod("db")] }, "b3"],
    [
      "finds them in its own namespace alone",
      aPod("web", near(toDb)),
      { b3: [aPod("db", {}, { namespace: "far" })] },
      "4 node(s) didn't match pod affinity rules.",
    ],
    [
      "finds them in namespaces that it names",
      aPod("web", near({ ...toDb, namespaces: ["far"] })),
      { b3: [aPod("db", {}, { namespace: "far" })] },
      "b3",
    ],
    [
      "finds them in namespaces that it selects",
      aPod("web", near({ ...toDb, namespaceSelector: { matchLabels: { team: "other" } } })),
      { b1: [aPod("db")], b3: [aPod("db", {}, { namespace: "far" })] },
      "b3",
    ],
    [
      "wants one that all of its terms mean",
      aPod("web", near(toDb, { topologyKey: "room", labelSelector: { matchLabels: { disk: "fast" } } })),
      { b1: [aPod("db")], b3: [aPod("db", {}, { labels: { app: "db", disk: "fast" } })] },
      "b3",
    ],
    [
      "may want those of its own release",
      aPod("web", near({ ...toDb, matchLabelKeys: ["release", "unknown"] }), { labels: { release: "2" } }),
      {
        b1: [aPod("db", {}, { labels: { app: "db", release: "1" } })],
        b3: [aPod("db", {}, { labels: { app: "db", release: "2" } })],
      },
      "b3",
    ],
  ])("%s", (_, pod, on, expected) => expect(decide(pod, on)).toBe(expected));
});

describe("a pod that wants to be away from others", () => {
  const alone = away({ topologyKey: host, ...app("web") });
  const web = aPod("web", alone);
  it.each<[string, Pod, Readonly<Record<string, readonly Pod[]>>, string]>([
    ["gets a board without them", web, { b1: [web], b2: [web] }, "b3"],
    [
      "waits when all have one",
      web,
      { b1: [web], b2: [web], b3: [web], b4: [web] },
      "4 node(s) didn't match pod anti-affinity rules.",
    ],
    [
      "keeps them away, whatever they want",
      aPod("web"),
      { b1: [web], b2: [web], b3: [web], b4: [web] },
      "4 node(s) didn't satisfy existing pods anti-affinity rules.",
    ],
    ["keeps away nobody else", aPod("db"), { b1: [web] }, "b2"],
    [
      "keeps a whole room, and boards in none are free",
      aPod("web", away({ topologyKey: "room", ...app("web") })),
      { b1: [aPod("web")], b3: [aPod("web")] },
      "b4",
    ],
    [
      "may bear those of its own release",
      aPod("web", away({ topologyKey: "room", ...app("web"), mismatchLabelKeys: ["release"] }), {
        labels: { app: "web", release: "2" },
      }),
      {
        b1: [aPod("web", {}, { labels: { app: "web", release: "1" } })],
        b4: Array.from({ length: 20 }, (_, index) => aPod(`busy-${index}`)),
      },
      "b3",
    ],
  ])("%s", (_, pod, on, expected) => expect(decide(pod, on)).toBe(expected));
});

describe("pods that are spread over rooms", () => {
  const web = aPod("web");
  it.each<[string, Pod, Readonly<Record<string, readonly Pod[]>>, string]>([
    ["go where fewest are", aPod("web", evenly()), { b1: [web] }, "b3"],
    ["may differ by the skew", aPod("web", evenly({ maxSkew: 2 })), { b3: [web], b2: [aPod("x"), aPod("y")] }, "b1"],
    [
      "count boards that are closed to them for none",
      aPod("web", { ...evenly(), nodeSelector: { [host]: "b1" } }),
      { b1: [web], b2: [web] },
      "b1",
    ],
    [
      "wait where the emptier room is open to them and closed for another reason",
      aPod("web", { ...evenly({ nodeAffinityPolicy: "Ignore" }), nodeSelector: { room: "barn" } }),
      { b1: [web] },
      `2 node(s) didn't match Pod's node affinity/selector, 2 ${unequal}.`,
    ],
    ["are not counted while they end", aPod("web", evenly()), { b1: [ending()], b3: [web] }, "b2"],
    [
      "wait for more rooms than there are",
      aPod("web", evenly({ minDomains: 3 })),
      { b1: [web], b3: [web] },
      `${unlabelled}, 3 ${unequal}.`,
    ],
    [
      "prefer fewer where they need not be even",
      aPod("web", evenly({ whenUnsatisfiable: "ScheduleAnyway" })),
      { b1: [web], b3: [aPod("x"), aPod("y")] },
      "b3",
    ],
  ])("%s", (_, pod, on, expected) => expect(decide(pod, on)).toBe(expected));

  it("count no rooms that taints close to them, where they say so", () => {
    const closed = boards.map((node) =>
      node.metadata.name === "b3"
        ? { ...node, spec: { taints: [{ key: "dust", effect: "NoSchedule" } as const] } }
        : node,
    );
    const tainted = "1 node(s) had untolerated taint {dust: }";
    expect(decide(aPod("web", evenly()), { b1: [web] }, closed)).toBe(`${unlabelled}, ${tainted}, 2 ${unequal}.`);
    expect(decide(aPod("web", evenly({ nodeTaintsPolicy: "Honor" })), { b1: [web] }, closed)).toBe("b2");
  });
});

function ending(): Pod {
  return aPod("web", {}, { deletionTimestamp: "2026-01-01T00:00:00Z" });
}

describe("preferences about other pods", () => {
  const preferred = (weight: number, podAffinityTerm: object) => ({
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight, podAffinityTerm }],
  });
  const toDb = { topologyKey: host, ...app("db") };
  it.each<[string, Pod, Readonly<Record<string, readonly Pod[]>>, string]>([
    ["draw a pod near", aPod("web", { affinity: { podAffinity: preferred(1, toDb) } }), { b2: [aPod("db")] }, "b2"],
    ["keep it away", aPod("web", { affinity: { podAntiAffinity: preferred(1, toDb) } }), { b1: [aPod("db")] }, "b2"],
    [
      "are those of the others, too",
      aPod("db"),
      { b1: [aPod("web", { affinity: { podAntiAffinity: preferred(1, toDb) } })] },
      "b2",
    ],
  ])("%s", (_, pod, on, expected) => expect(decide(pod, on)).toBe(expected));
});
