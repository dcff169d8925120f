/** The promises of `docs/guides/scripts.md`, for all commands. */

import type { Command } from "commander";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { boardListPath } from "#protocol/telemetry/board-list.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { fullName, listRunnable } from "#scripts/command-help.ts";
import { brambleCommand, connectionTo, programOfBramble } from "#test/support/cli/bramble-command.ts";
import { KioskFleet } from "#test/support/cli/kiosk-fleet.ts";
import { listFacts } from "./answer.ts";
import { csvText } from "./csv-text.ts";

let fleet: KioskFleet;

afterAll(() => fleet[Symbol.asyncDispose]());
beforeAll(async () => {
  fleet = await KioskFleet.open(1);
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web:1" }] } };
  const spec = { replicas: 2, selector: { matchLabels: labels }, template };
  await fleet.https.fleet.send("POST", "/apis/apps/v1/namespaces/default/deployments", {
    metadata: { name: "web" },
    spec,
  });
});

function bramble(line: string) {
  const real = fleet.transport;
  const bodies = new Map<string, object>([
    [overviewPath, { applications: [], attention: [], claims: [], sites: [] }],
    [boardListPath, { boards: [{ node: "b1", versions: [] }] }],
  ]);
  const api: ApiTransport = {
    watch: (...given) => real.watch(...given),
    request: async (request) =>
      bodies.has(request.path) ? { status: 200, body: bodies.get(request.path) } : real.request(request),
  };
  return brambleCommand(line, { actions: { connect: async () => connectionTo(api) } });
}

const nameOf = (command: Command) => fullName(command).replace("bramble ", "");
const findOutput = (command: Command) => command.options.find(({ long }) => long === "--output");
const commands = listRunnable(programOfBramble());

describe("a command that lists or reports", () => {
  const isReport = (command: Command) =>
    /^(show|list|check (?!a release)|follow|watch)/.test(command.description()) ||
    /^(list|ls|ps|status)$/.test(command.name());

  it("takes json and csv, unless it has no table", () => {
    const lacking = commands.filter((each) => isReport(each) && !/json.*csv/.test(findOutput(each)?.description ?? ""));
    expect(lacking.map(nameOf).sort()).toEqual(
      [
        // Lines of logs, or messages.
        ...["logs", "local logs", "compose logs", "rollout logs", "mqtt watch"],
        // Other views of the objects and schemas that the API has as JSON.
        ...["describe", "diff", "explain", "volume operation"],
        // It writes its list into a file.
        "release sign",
      ].sort(),
    );
  });

  // The others need a running board, or a capability's objects.
  const answering = [
    ...[
      "alerts list",
      "api-resources",
      "boards list",
      "compose ls",
      "dashboard devices",
      "devices list",
      "events",
      "image list",
    ],
    ...["image updates", "mqtt status", "sites", "telemetry list", "token list", "uplink", "values show", "version"],
    ...["volume status", "volume strays", "volume trash list", "get pods", "get apps", "get runs", "status -n default"],
    ...["compose ps -p kiosk", "rollout history deployment/web", "rollout status deployment/web --watch=false"],
  ];
  it.each(answering)("prints only its data: %s", async (line) => {
    const { code, out, err } = await bramble(`${line} -o json=items`);
    expect(code, err).toBe(0);
    const { items } = JSON.parse(out);
    const [heading = "", ...rows] = (await bramble(`${line} -o csv`)).out.trimEnd().split("\n");
    expect(heading).toMatch(/^[a-z]\w*(,[a-z]\w*)*$/);
    expect(heading.split(",")).toEqual(expect.arrayContaining(items.flatMap(Object.keys)));
    expect(rows).toHaveLength(items.length);
    expect(JSON.parse((await bramble(`${line} -o json`)).out)).toBeTypeOf("object");
  });
});

it("gives times and numbers for the ages and ratios of the API's tables", async () => {
  const { items } = JSON.parse((await bramble("get deployments -o json=items")).out);
  const created = expect.stringMatching(/^\d{4}-.*Z$/);
  expect(items).toMatchObject([{ namespace: "default", name: "web", ready: 0, desired: 2, upToDate: 0, created }]);
  expect((await bramble("get deployments,nodes -o csv")).out).toMatch(
    /^kind,namespace,name,.*\nDeployment,.*\nNode,,b1,.*\n$/,
  );
});

it("keeps text that begins like a formula as text, and negative numbers as numbers", () => {
  const values = ["=1+1", "+1", "-1+1", "@SUM(A1)", ["=1", "b"], -5.5, false, undefined, 'say "hi",\nthen go'];
  const table = listFacts(values, { id: () => 1, value: (value) => value });
  expect(csvText(table, true)).toBe(
    `id,value\n1,'=1+1\n1,'+1\n1,'-1+1\n1,'@SUM(A1)\n1,"'=1, b"\n1,-5.5\n1,false\n1,\n1,"say ""hi"",\nthen go"\n`,
  );
});

it.each([
  ["rollot status deployment/web", 2],
  ["rollout statsu deployment/web", 2],
  ["rollout status deployment/web --timeout soon", 2],
  ["rollout status deployment/wbe", 2],
  ["rollout status app/wbe", 2],
  ["compose up --wait -f missing.yaml", 2],
  ["token list -o xml", 2],
  ["get deployment wbe", 1],
])("`%s` ends with %i", async (line, code) => {
  expect(await bramble(line)).toMatchObject({ code, out: "" });
});
