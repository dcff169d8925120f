import { describe, expect, it } from "vitest";
import { secretResource } from "#api/kinds/secret.ts";
import { makeNode } from "#test/support/client/objects.ts";
import { type BoardSettings, boardSettingsResource } from "../contract/board-settings.ts";
import { listBoardsIn } from "../contract/board-settings-status.ts";
import { type SettingsAnswer, settingsReport } from "../contract/order.ts";
import { settingsHoldings } from "../contract/settings-holdings.ts";
import { isTryingLink } from "./judge-board.ts";
import { planSettings } from "./plan.ts";
import { planReboots } from "./plan-reboots.ts";
import { resolveSettings } from "./resolve-settings.ts";
import { buildOrder } from "./settings-slices.ts";

const metered = { config: { metered: true } };
const wifi = { wifi: [{ ssid: "Barn", secretName: "barn" }] };

function makeSecret(password: string | Buffer, resourceVersion = "7") {
  const data = { password: Buffer.from(password).toString("base64") };
  return secretResource.schema.parse({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "barn", uid: "secret", resourceVersion },
    data,
  });
}

/** Boards whose names begin with `v` vote, and the first of them leads. All answer `Ready` unless told otherwise. */
function makeFleet(names: string, ...specs: object[]) {
  const boards = names.split(" ");
  const fleet = {
    states: {} as Record<string, SettingsAnswer["state"]>,
    away: [] as string[],
    silent: [] as string[],
    restarting: [] as string[],
    steadyMs: 0,
    secret: makeSecret("hay and straw") as ReturnType<typeof makeSecret> | undefined,
    objects: specs.map((spec, index): BoardSettings => {
      const metadata = { name: `s${index}`, uid: `u${index}`, generation: 1 };
      return boardSettingsResource.schema.parse({ apiVersion: "bramble.io/v1", kind: "BoardSettings", metadata, spec });
    }),
    nodes: (bootID = "first") =>
      boards.map((name) => {
        const answers = fleet.objects.map(({ metadata: { uid = "" }, spec }) => {
          const { version = "" } = resolveSettings(spec, () => fleet.secret);
          return { uid, version, attempt: 0, state: fleet.states[name] ?? "Ready", bootID: "first" };
        });
        const conditions = [{ type: "Ready", status: fleet.away.includes(name) ? "Unknown" : "True" }];
        const metadata = {
          labels: { name },
          annotations: fleet.silent.includes(name) ? {} : settingsReport.entry({ answers }),
        };
        return makeNode(name, { metadata, status: { conditions, nodeInfo: { bootID } } });
      }),
    /** Plans twice, as the leader does after its own write. Returns the first object's status. */
    plan() {
      const voters = boards.filter((name) => name.startsWith("v"));
      for (const _ of [1, 2])
        fleet.objects = planSettings({
          objects: fleet.objects,
          nodes: new Map(fleet.nodes().map((node) => [node.metadata.name, node])),
          voters: voters.map((node) => ({ node, isLeader: node === voters[0], isCaughtUp: true })),
          findSecret: () => fleet.secret,
          findPolicy: () => undefined,
          restarting: fleet.restarting,
          explainReboot: () => undefined,
          steadyMs: () => fleet.steadyMs,
          orderedMs: () => fleet.steadyMs,
          timeMs: 0,
          now: "2026-01-01T00:00:00Z",
        }).map(({ object, status }) => ({ ...object, status }));
      return fleet.first().status;
    },
    first: () => fleet.objects[0] ?? expect.fail("no object"),
    /** Lets the boards with a turn succeed and wait. Returns the turns in their order. */
    finish() {
      const rounds: string[] = [];
      fleet.steadyMs = 60_000;
      for (let { turns } = fleet.plan(); turns !== undefined; { turns } = fleet.plan()) {
        rounds.push(turns.join(" "));
        for (const name of turns) fleet.states[name] = "Applied";
      }
      return rounds;
    },
  };
  return fleet;
}

describe("turns", () => {
  it("go to one board, a tenth, then a quarter at a time, and to the voters last and alone", () => {
    const fleet = makeFleet("v1 v2 v3 a b c d e f g h i", metered);
    expect(fleet.finish()).toEqual(["a", "b c", "d e f", "g h i", "v2", "v3", "v1"]);
    expect(fleet.plan().conditions).toContainEqual(expect.objectContaining({ type: "Applied", status: "True" }));
  });

  it("wait a while for all answers, so that the quickest board is not the first", () => {
    const fleet = makeFleet("v1 a b", metered);
    fleet.silent = ["a"];
    expect(fleet.plan().turns).toBeUndefined();
    fleet.steadyMs = 30_000;
    expect(fleet.plan().turns).toEqual(["b"]);
  });

  it("end with a board that has gone back, until a higher attempt", () => {
    const fleet = makeFleet("v1 a b", metered);
    fleet.plan();
    fleet.states = { a: "GoneBack" };
    expect([fleet.finish(), fleet.plan().phase]).toEqual([[], "Halted"]);
    fleet.first().spec.attempt = 1;
    expect(listBoardsIn(fleet.plan(), "Pending")).toContain("a");
  });

  it("wait for a board that has vanished in its trial, and then go to one more", () => {
    const fleet = makeFleet("v1 a b c", metered);
    fleet.plan();
    Object.assign(fleet, { states: { a: "OnTrial" }, away: ["a"], steadyMs: 500_000 });
    expect(fleet.plan().turns).toEqual(["a"]);
    fleet.steadyMs = 600_000;
    expect(fleet.plan().turns).toEqual(["b"]);
    Object.assign(fleet, { states: { a: "OnTrial", b: "OnTrial" }, away: ["a", "b"] });
    expect(fleet.plan().turns).toBeUndefined();
  });

  it("keep the pods of a board that has vanished in its trial, and call it owed when its turn ends", () => {
    const fleet = Object.assign(makeFleet("a v1", metered), { states: { a: "OnTrial", v1: "Applied" }, away: ["a"] });
    const judge = () => [fleet.plan().phase, fleet.nodes().map((node) => isTryingLink(node, fleet.objects))];
    expect(judge()).toEqual(["Running", [true, false]]);
    fleet.steadyMs = 600_000;
    expect(judge()).toEqual(["Incomplete", [false, false]]);
    expect(fleet.plan().message).toContain("owed on a: it has not returned");
  });

  it("pass boards that are away, unable or busy", () => {
    const fleet = makeFleet("a b c d e v1", metered);
    Object.assign(fleet, { away: ["a"], states: { b: "Unable", c: "Busy", d: "Unable" } });
    expect(fleet.finish()).toEqual(["e", "v1"]);
    expect([listBoardsIn(fleet.plan(), "Owed"), listBoardsIn(fleet.plan(), "Unable")]).toEqual([["a"], ["b", "d"]]);
  });

  it("say that an owed board is offline, and that one setting holds back the others", () => {
    const fleet = makeFleet("a b", { ...metered, timeZone: "Europe/Berlin" });
    Object.assign(fleet, { away: ["a"], states: { b: "Unable" } });
    expect(fleet.plan().boards?.map(({ message }) => message)).toEqual([
      "until that is solved, it takes none of these settings",
      "it is offline, and gets the change when it returns",
    ]);
  });

  it("wait for a new answer from an unable board after another try", () => {
    const fleet = makeFleet("a b", { ...metered, attempt: 1 });
    Object.assign(fleet, { away: ["b"], states: { a: "Unable", b: "Unable" } });
    expect([listBoardsIn(fleet.plan(), "Pending"), listBoardsIn(fleet.plan(), "Unable")]).toEqual([["a"], ["b"]]);
  });

  it("go to no voter while another has one of another object, restarts or is away", () => {
    const only = (name: string) => ({ ...metered, nodeSelector: { matchLabels: { name } } });
    const two = makeFleet("v1 v2 v3", only("v2"), only("v3"));
    two.plan();
    expect(two.objects.map(({ status }) => status.turns)).toEqual([["v2"], undefined]);
    for (const trouble of ["restarting", "away"] as const) {
      const fleet = makeFleet("v1 v2 v3", only("v2"));
      fleet[trouble] = ["v3"];
      expect(fleet.plan().turns).toBeUndefined();
    }
  });

  it("go to a voter for a harmless change although another is away", () => {
    const fleet = Object.assign(makeFleet("v1 v2 v3", { timeZone: "UTC" }), { away: ["v3"] });
    expect(fleet.finish()).toEqual(["v2", "v1"]);
  });

  it("tell the only voter whether a board is connected to it, also after an edit in its trial", () => {
    const fleet = Object.assign(makeFleet("v1 a", metered), { states: { v1: "OnTrial" } });
    expect(fleet.plan().attendedVoter).toBe("v1");
    const before = fleet.nodes();
    fleet.first().spec.timeZone = "UTC";
    const { nodes } = fleet;
    fleet.nodes = () => before;
    expect([fleet.plan().turns, fleet.plan().attendedVoter]).toEqual([undefined, "v1"]);
    Object.assign(fleet, { nodes, away: ["a"] });
    expect(fleet.plan().attendedVoter).toBeUndefined();
  });
});

it("two objects that disagree both say so, and give that board no turn", () => {
  const other = { config: { metered: false }, timeZone: "UTC", nodeSelector: { matchLabels: { name: "a" } } };
  const fleet = makeFleet("a b v1", { ...metered, timeZone: "UTC" }, other);
  expect(fleet.finish()).toEqual(["b", "v1"]);
  expect(fleet.objects.map(({ status }) => status.message)).toEqual([
    expect.stringContaining("s1 sets config.metered differently"),
    expect.stringContaining("s0 sets config.metered differently"),
  ]);
});

describe("a password", () => {
  it("goes only to the board whose turn it is, and not into the status or the version", () => {
    const fleet = makeFleet("a b v1", wifi);
    const status = fleet.plan();
    const slices = ["a", "b"].map((board) => buildOrder(fleet.first(), board, () => fleet.secret));
    const holders = slices.map((objects) => objects.filter((each) => JSON.stringify(each).includes("hay and")));
    expect(holders.map((objects) => objects.map(({ kind }) => kind))).toEqual([["Secret"], []]);
    expect(JSON.stringify(status)).not.toContain("hay and");
  });

  it("keeps its version when its Secret is only touched", () => {
    const versionOf = (secret: ReturnType<typeof makeSecret>) => resolveSettings(wifi, () => secret).version;
    expect(versionOf(makeSecret("hay and straw", "8"))).toBe(versionOf(makeSecret("hay and straw")));
    expect(versionOf(makeSecret("another one"))).not.toBe(versionOf(makeSecret("hay and straw")));
  });

  it("takes the stages again when its Secret changes, and no turn of the old version counts", () => {
    const fleet = makeFleet("a b v1", wifi);
    fleet.plan();
    fleet.secret = makeSecret("another one", "8");
    expect(buildOrder(fleet.first(), "a", () => fleet.secret)).toMatchObject([{ spec: { hasTurn: false } }]);
    expect(fleet.finish()).toEqual(["a", "b", "v1"]);
  });

  it.each(["hay and straw\n", "\uFEFFhay and straw\r\n", Buffer.from("\uFEFFhay and straw\r\n", "utf16le")])(
    "is the same in the file %j",
    (file) => expect(resolveSettings(wifi, () => makeSecret(file))).toMatchObject({ passwords: ["hay and straw"] }),
  );

  it.each([
    [undefined, "does not exist"],
    ["", "has no key password"],
    ["short", "8 to 63"],
    ["hay and\nstraw", "several lines"],
    [Buffer.from("hay and sträw", "latin1"), "not UTF-8"],
  ])("of %j blocks the object", (password, message) => {
    const fleet = Object.assign(makeFleet("a v1", wifi), {
      secret: password === undefined ? undefined : makeSecret(password),
    });
    expect(fleet.plan()).toMatchObject({ phase: "Blocked", message: expect.stringContaining(message) });
    expect(buildOrder(fleet.first(), "a", () => fleet.secret)).toMatchObject([{ spec: { hasTurn: false } }]);
  });

  it("is among the holdings of a stolen board, also after its object is gone", async () => {
    const fleet = makeFleet("a v1", wifi);
    fleet.plan();
    const node = makeNode("a", {
      metadata: { annotations: settingsReport.entry({ answers: [], secrets: ["former"] }) },
    });
    const held = await settingsHoldings.find({
      name: "a",
      node,
      holdings: [],
      list: async () => fleet.objects as never,
    });
    expect(held.map(({ id }) => id)).toEqual(["secret/kube-system/barn", "secret/kube-system/former"]);
  });
});

it("no further board of a stage is rebooted once one has gone back", () => {
  const fleet = Object.assign(makeFleet("a b c d e f g h i j v1", { interfaces: { i2c: true } }), { steadyMs: 60_000 });
  fleet.plan();
  fleet.states = { a: "Applied" };
  expect(fleet.plan().turns).toEqual(["b", "c"]);
  fleet.states = { a: "Applied", b: "GoneBack", c: "AwaitingReboot" };
  fleet.plan();
  expect(planReboots(fleet.objects, fleet.nodes(), []).create).toEqual([]);
});

it("a board gets a Reboot only for the boot that awaits one", () => {
  const fleet = Object.assign(makeFleet("a v1", { interfaces: { i2c: true } }), { states: { a: "AwaitingReboot" } });
  fleet.plan();
  const { create } = planReboots(fleet.objects, fleet.nodes(), []);
  expect(create).toMatchObject([{ metadata: { name: "settings.a" }, spec: { nodeNames: ["a"] } }]);
  expect(planReboots(fleet.objects, fleet.nodes(), create)).toEqual({ create: [], remove: [] });
  expect(planReboots(fleet.objects, fleet.nodes("second"), create)).toEqual({ create: [], remove: create });
});
