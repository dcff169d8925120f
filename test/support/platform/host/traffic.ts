/** Real clients and servers for tests, in any process's network namespace, over TCP and UDP. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import type { RunCommand } from "#platform/host/run-command.ts";

/** Answers over both protocols with its name and the address of its client. */
const server = `
const [name, port] = process.argv.slice(1);
const answer = (client = "nobody") => name + " " + client.replace("::ffff:", "");
const udp = require("node:dgram").createSocket("udp4");
udp.on("message", (_, from) => udp.send(answer(from.address), from.port, from.address));
udp.bind(Number(port), () => {
  const tcp = require("node:net").createServer((socket) => {
    socket.on("error", () => {});
    socket.end(answer(socket.remoteAddress));
  });
  tcp.listen(Number(port), "0.0.0.0", () => console.log("ready"));
});
process.stdin.resume().on("end", () => process.exit());
`;

/** Sends everything back, over TCP, IPv4 and IPv6. */
const echo = `
const server = require("node:net").createServer((socket) => {
  socket.on("error", () => {});
  socket.pipe(socket);
});
server.listen(Number(process.argv[1]), "::", () => console.log("ready"));
process.stdin.resume().on("end", () => process.exit());
`;

/** Keeps one connection for some seconds, and prints whether it was still answered at the end. */
const talk = `
const [host, port] = process.argv.slice(1);
let heardMs = 0;
const socket = require("node:net").connect({ host, port: Number(port) });
socket.on("data", () => { heardMs = Date.now(); });
socket.on("error", () => {});
setInterval(() => socket.destroyed || socket.write("?"), 100);
setTimeout(() => { console.log(Date.now() - heardMs < 1000 ? "went on" : "ended"); process.exit(); }, 4000);
`;

/** Asks so many times, each from a port of its own unless one is given, and prints what it heard. */
const client = `
const [protocol, host, port, waitMs, times, from] = process.argv.slice(1);
const { once } = require("node:events");
const overTcp = async () => {
  const socket = require("node:net").connect({ host, port: Number(port), ...(from && { localPort: Number(from) }) });
  socket.setTimeout(Number(waitMs), () => socket.destroy(new Error("silence")));
  let heard = "";
  for await (const part of socket) heard += part;
  return heard;
};
const overUdp = async () => {
  const socket = require("node:dgram").createSocket("udp4");
  if (from) await new Promise((bound) => socket.bind(Number(from), bound));
  await new Promise((connected) => socket.connect(Number(port), host, connected));
  const timer = setTimeout(() => socket.emit("error", new Error("silence")), Number(waitMs));
  try {
    socket.send("?", (error) => error && socket.emit("error", error));
    const [heard] = await once(socket, "message");
    return String(heard);
  } finally {
    clearTimeout(timer);
    socket.close();
  }
};
(async () => {
  const heard = [];
  for (let n = 0; n < Number(times); n += 1) {
    heard.push(await (protocol === "tcp" ? overTcp() : overUdp()).catch((error) => error.code ?? error.message));
  }
  console.log(JSON.stringify(heard));
})();
`;

/** Starts a server in the namespace of `pid`; it ends with what this returns, or with this process. */
export function answerIn(pid: number, name: string, port: number): Promise<() => Promise<void>> {
  return serveIn(pid, server, name, String(port));
}

/** As `answerIn`, for `talkTo`. */
export function echoIn(pid: number, port: number): Promise<() => Promise<void>> {
  return serveIn(pid, echo, String(port));
}

/** Whether a connection to a server of `echoIn` went on for four seconds. */
export async function talkTo(run: RunCommand, host: string, port: number): Promise<boolean> {
  return (await run([process.execPath, "-e", talk, host, String(port)])).trim() === "went on";
}

async function serveIn(pid: number, program: string, ...args: readonly string[]): Promise<() => Promise<void>> {
  const command = [`--net=/proc/${pid}/ns/net`, process.execPath, "-e", program, ...args];
  const child = spawn("nsenter", command, { stdio: ["pipe", "pipe", "inherit"] });
  await once(child.stdout, "data");
  return async () => {
    child.stdin.end();
    if (child.exitCode === null) await once(child, "exit");
  };
}

export interface Question {
  readonly protocol?: "tcp" | "udp";
  /** `10.43.0.20:80` */
  readonly at: string;
  readonly times?: number;
  /** The client's own port. */
  readonly from?: number;
  /** The timeout for each answer; 1 s by default. */
  readonly waitMs?: number;
}

/** Every answer: `<server> <client's address>`, the code of an error, or `silence`. */
export async function ask(run: RunCommand, question: Question): Promise<readonly string[]> {
  const { protocol = "tcp", at, times = 1, from, waitMs = 1_000 } = question;
  const [host = "", port = ""] = at.split(":");
  const args = [protocol, host, port, String(waitMs), String(times), ...(from === undefined ? [] : [String(from)])];
  const heard: unknown = JSON.parse(await run([process.execPath, "-e", client, ...args]));
  if (!Array.isArray(heard)) throw new Error("the client printed no list");
  return heard.map(String);
}
