/** What a home has beside its fleet, on the machine's end of a lab's LAN: Debian's Mosquitto, and a web server for alerts. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connectAsync } from "mqtt";
import { runCommand, searchPath } from "#platform/host/run-command.ts";
import { readRetained } from "#test/support/platform/mqtt/read-retained.ts";
import type { Lab } from "./lab.ts";
import { uplinkAddress } from "./lab-names.ts";
import { waitUntil } from "./wait-until.ts";

export interface HeardAlert {
  readonly status: string;
  readonly id: string;
  readonly problem: string;
  readonly title: string;
  readonly impact?: string;
  readonly advice?: string;
}

export const brokerPassword = "pa$$ word";
const webPort = 8_099;
const brokerPort = 1_883;

export type HomeServers = Awaited<ReturnType<typeof openHomeServers>>;

/** The broker's user `fleet` may do everything, and `guest` only read. */
export async function openHomeServers(lab: Lab) {
  const [address = ""] = uplinkAddress(lab.record.subnet).split("/");
  const stack = new AsyncDisposableStack();
  const alerts: HeardAlert[] = [];
  const beats: number[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      // ntfy gets plain text.
      const { status, alerts: told = [] } = JSON.parse(body.startsWith("{") ? body : "{}");
      if (request.url === "/beat") beats.push(performance.now());
      for (const alert of told) alerts.push({ ...alert, status });
      response.end();
    });
  }).listen(webPort, address);
  await once(server, "listening");
  stack.defer(() => server.close().closeAllConnections());

  const directory = await mkdtemp(join(tmpdir(), "bramble-home-"));
  stack.defer(() => rm(directory, { recursive: true }));
  const passwords = join(directory, "passwords");
  const rights = join(directory, "rights");
  const configuration = join(directory, "conf");
  await writeFile(passwords, `fleet:${brokerPassword}\nguest:${brokerPassword}\n`, { mode: 0o600 });
  await runCommand(["mosquitto_passwd", "-U", passwords]);
  await writeFile(rights, "user fleet\ntopic #\nuser guest\ntopic read #\n", { mode: 0o600 });
  await writeFile(
    configuration,
    `listener ${brokerPort} ${address}\nuser root\npassword_file ${passwords}\nacl_file ${rights}\n`,
  );
  const broker = spawn("mosquitto", ["-c", configuration], { stdio: "ignore", env: { PATH: searchPath() } });
  stack.defer(() => void broker.kill("SIGKILL"));

  const brokerUrl = `mqtt://${address}:${brokerPort}`;
  const connect = () => connectAsync(brokerUrl, { username: "fleet", password: brokerPassword }, false);
  await waitUntil("Mosquitto takes connections", 20_000, () =>
    connect().then(
      (first) => first.endAsync().then(() => true),
      () => false,
    ),
  );
  const client = await connect();
  stack.defer(() => client.endAsync(true));
  /** The last message of each topic that has one. */
  const topics = new Map<string, string>();
  client.on("message", (topic, payload) =>
    payload.length === 0 ? topics.delete(topic) : topics.set(topic, String(payload)),
  );
  await client.subscribeAsync("#");
  return {
    alerts,
    beats,
    topics,
    client,
    brokerUrl,
    listRetained: async () => [...(await readRetained(await connect())).keys()],
    webUrl: `http://${address}:${webPort}`,
    close: () => stack.disposeAsync(),
  };
}
