/** How fast a board's name server answers for its Services: one client that waits for each answer, and many at once. */

import { createSocket, type Socket } from "node:dgram";
import { join } from "node:path";
import { encode, RECURSION_DESIRED } from "dns-packet";
import { askNameServer } from "#capabilities/names/linux/ask-name-server.ts";
import { removeNameServers, startNameResolution } from "#capabilities/names/linux/start-names.ts";
import type { NameServerAddress } from "#capabilities/names/linux/zone-primary.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import type { BenchRun } from "./bench-run.ts";
import { closedLoop, type LoadFigures } from "./closed-loop.ts";
import { leaves } from "./leftovers.ts";
import { manyServices } from "./many-services.ts";

const address = "127.77.0.2";
const serviceCount = 1_000;
const answerMsMax = 5_000;
const nameOf = (index: number) => `s${index % serviceCount}.default.svc.cluster.local`;

export async function nameAnswers({ quick, directory }: BenchRun) {
  const recordPath = join(directory, "name-server.json");
  let server: NameServerAddress | undefined;
  const names = await startNameResolution({
    prefixes: ["10.42.0.0/16", "10.43.0.0/16"],
    ...partContext(systemClock),
    onServer: (next) => {
      server = next;
    },
    onTrust: () => {},
    recordPath,
  });
  const stop = async () => {
    await names.stop();
    await removeNameServers(recordPath);
  };
  const stopped = leaves(stop);
  try {
    names.setSettings({ address, clients: "127.0.0.0/8", forwarders: [] });
    names.update({ upserts: manyServices(serviceCount, "10.42.1.3"), removes: [] });
    await waitUntil("the name server knows the last Service", 30_000, async () => {
      const answer = server && (await askNameServer(server, nameOf(serviceCount - 1), "A", 500));
      return (answer?.answers ?? []).length === 1;
    });
    if (server === undefined) throw new Error("a server has answered");
    const ms = quick ? 2_000 : 20_000;
    const one = await ask(server, 1, ms);
    const many = await ask(server, 64, ms);
    console.log(`names of ${serviceCount} Services     p50 ms   p99 ms   answers/s`);
    console.log(`one client                 ${row(one)}   (goal: p99 ≤ 1)`);
    console.log(`64 clients                 ${row(many)}   (goal: ≥ 10,000 answers/s)`);
    return { one, many };
  } finally {
    await stop();
    stopped();
  }
}

function row({ p50Ms, p99Ms, opsPerSecond }: LoadFigures): string {
  return [p50Ms.toFixed(3), p99Ms.toFixed(3), opsPerSecond.toFixed(0)]
    .map((cell, at) => cell.padStart([7, 9, 12][at] ?? 0))
    .join("");
}

async function ask(server: NameServerAddress, clients: number, ms: number): Promise<LoadFigures> {
  const sockets = await Promise.all(Array.from({ length: clients }, () => connected(server)));
  const questions = Array.from({ length: serviceCount }, (_, index) =>
    encode({ type: "query", id: index, flags: RECURSION_DESIRED, questions: [{ name: nameOf(index), type: "A" }] }),
  );
  try {
    return await closedLoop(clients, { warmUpMs: 500, ms }, (client, turn) => {
      const socket = sockets[client];
      const question = questions[(client * 37 + turn) % serviceCount];
      if (socket === undefined || question === undefined) throw new Error("each client has a socket");
      return answerTo(socket, question);
    });
  } finally {
    for (const socket of sockets) socket.close();
  }
}

async function connected({ address: host, port }: NameServerAddress): Promise<Socket> {
  const socket = createSocket("udp4");
  await new Promise<void>((resolve) => socket.connect(port, host, resolve));
  return socket;
}

/** Rejects for an answer that holds no address, and for none. */
function answerTo(socket: Socket, question: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error("the name server gave no answer")), answerMsMax);
    socket.once("message", (answer: Buffer) => {
      clearTimeout(timer);
      const isFound = answer.readUInt16BE(0) === question.readUInt16BE(0) && answer.readUInt16BE(6) === 1;
      if (isFound) resolve();
      else reject(new Error("the name server gave another answer"));
    });
    socket.send(question);
  });
}
