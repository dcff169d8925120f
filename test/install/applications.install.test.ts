/**
 * Applications that people bring to a fleet, from Debian's packages and npm: a message broker whose members find each other
 * through the API, and a home automation. The manifests have the features of those that are published for them.
 */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { type Lab, upLab } from "#test/lab/lab.ts";
import { boardAddress, boardPaths } from "#test/lab/lab-names.ts";
import { removeLab } from "#test/lab/remove-lab.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { makeDebianArchive } from "./debian-root.ts";

const name = "test-applications";
const boards = ["b1", "b2", "b3"];
const startMs = 300_000;
const manifests = join(import.meta.dirname, "applications");
let scratch = "";
let lab: Lab;

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-applications-"));
  await removeLab(name);
  // Kept for the next run if it is named.
  const archive = process.env["BRAMBLE_APPLICATIONS_ARCHIVE"] || join(scratch, "root.tar");
  if (!existsSync(archive)) await makeArchive(archive);
  lab = await upLab({ name, boards: boards.length, voters: boards.length, bramble: true, say: () => {} });
  await Promise.all(
    boards.map((board) => {
      const engine = `unix://${boardPaths(name, board).engineSocket}`;
      return runTool(["docker", "--host", engine, "import", archive, "applications:1"]);
    }),
  );
});
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true, force: true });
});

async function makeArchive(path: string): Promise<void> {
  const nodeRed = join(scratch, "node-red");
  await runTool(["npm", "install", "--prefix", nodeRed, "--omit=dev", "--no-fund", "--no-audit", "node-red@4"]);
  const node = join(import.meta.dirname, "../../node_modules/node/bin/node");
  await makeDebianArchive(
    path,
    ["rabbitmq-server", "mosquitto", "mosquitto-clients", "libatomic1"],
    [
      'rm -rf "$1"/usr/share/doc "$1"/usr/share/man "$1"/usr/share/locale',
      `mkdir -p "$1/opt" && cp -r ${nodeRed} "$1/opt/node-red" && cp ${node} "$1/usr/local/bin/"`,
    ],
  );
}

/** Asks a NodePort of a board; the reply's text. Throws if the answer is an error. */
async function ask(board: string, path: string, method = "GET", body?: unknown): Promise<string> {
  const address = boardAddress(lab.record.subnet, boards.indexOf(board) + 1);
  const reply = await fetch(`http://${address}:${path}`, {
    method,
    headers: { "content-type": "application/json", authorization: `Basic ${btoa("guest:guest")}` },
    signal: AbortSignal.timeout(30_000),
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const text = await reply.text();
  if (!reply.ok) throw new Error(`${method} ${path}: ${reply.status} ${text}`);
  return text;
}

/** Applications answer before they are complete: each question is repeated until it is answered as expected. */
async function expectSoon(what: string, question: () => Promise<string>, answer: string): Promise<void> {
  let seen = "";
  const holds = async () => {
    seen = await question().catch(String);
    return seen.includes(answer);
  };
  await waitUntil(what, startMs, holds, 1_000).catch((error: unknown) => {
    throw new Error(`${String(error)}; seen: ${seen}`);
  });
}

/** `workload` is `deployment/web` or the like. */
function expectRolledOut(workload: string): Promise<void> {
  const status = () => lab.kubectl(["rollout", "status", workload, "--timeout=20s"]);
  const done = workload.startsWith("statefulset") ? "roll out complete" : "successfully rolled out";
  return expectSoon(`${workload} is rolled out`, status, done);
}

describe("RabbitMQ", () => {
  const publish = (board: string, payload: string) =>
    ask(board, "31672/api/exchanges/%2f/amq.default/publish", "POST", {
      properties: { delivery_mode: 2 },
      routing_key: "orders",
      payload,
      payload_encoding: "string",
    });
  const read = (board: string) =>
    ask(board, "31672/api/queues/%2f/orders/get", "POST", { count: 9, ackmode: "ack_requeue_true", encoding: "auto" });

  it("forms a cluster, and keeps its messages when a member loses its power", async () => {
    await lab.kubectl(["apply", "-f", join(manifests, "rabbitmq.yaml")]);
    await expectRolledOut("statefulset/rabbitmq");
    const members = async () => {
      const nodes = JSON.parse(await ask("b1", "31672/api/nodes"));
      return `${nodes.filter(({ running }: { running: boolean }) => running).length} run`;
    };
    await expectSoon("three members run", members, "3 run");
    const queue = { durable: true, arguments: { "x-queue-type": "quorum" } };
    await expectSoon(
      "a queue",
      async () => `${await ask("b1", "31672/api/queues/%2f/orders", "PUT", queue)}made`,
      "made",
    );
    await expectSoon("a message is taken", () => publish("b2", "one"), '"routed":true');
    await lab.kill("b3");
    await expectSoon("a message is taken by the others", () => publish("b2", "two"), '"routed":true');
    await expectSoon("the first message is there", () => read("b1"), '"payload":"one"');
    await expectSoon("the second message is there", () => read("b1"), '"payload":"two"');
    await lab.start("b3");
    await expectSoon("three members run again", members, "3 run");
    await lab.kubectl(["delete", "-f", join(manifests, "rabbitmq.yaml")]);
  });
});

describe("Node-RED with Mosquitto", () => {
  const flows = [
    { id: "hall", type: "tab", label: "Hall" },
    { id: "broker", type: "mqtt-broker", broker: "mosquitto", port: "1883", keepalive: "60", autoConnect: true },
    { id: "in", type: "mqtt in", z: "hall", topic: "hall/motion", qos: "1", broker: "broker", wires: [["switch"]] },
    {
      id: "switch",
      type: "function",
      z: "hall",
      func: "msg.payload = 'lamp ' + msg.payload; return msg;",
      outputs: 1,
      wires: [["out"]],
    },
    {
      id: "out",
      type: "mqtt out",
      z: "hall",
      topic: "hall/lamp",
      qos: "1",
      retain: "true",
      broker: "broker",
      wires: [],
    },
  ];
  const inBroker = (...command: string[]) => lab.kubectl(["exec", "deployment/mosquitto", "--", ...command]);
  const lampAfter = async (motion: string) => {
    await inBroker("mosquitto_pub", "-h", "mosquitto", "-t", "hall/motion", "-q", "1", "-m", motion);
    return inBroker("mosquitto_sub", "-h", "mosquitto", "-t", "hall/lamp", "-C", "1", "-W", "5");
  };

  it("switches a lamp, also after its pod was replaced", async () => {
    await lab.kubectl(["apply", "-f", join(manifests, "home.yaml")]);
    await expectRolledOut("deployment/mosquitto");
    await expectRolledOut("deployment/node-red");
    await expectSoon(
      "the flows are deployed",
      async () => `${await ask("b1", "31880/flows", "POST", flows)}done`,
      "done",
    );
    await expectSoon("the lamp is on", () => lampAfter("on"), "lamp on");
    await lab.kubectl(["delete", "pod", "-l", "app=node-red"]);
    await expectRolledOut("deployment/node-red");
    expect(JSON.parse(await ask("b2", "31880/flows"))).toHaveLength(flows.length);
    await expectSoon("the lamp is off", () => lampAfter("off"), "lamp off");
  });
});
