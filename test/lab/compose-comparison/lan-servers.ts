/** Servers on a lab's LAN, outside its board: a web server that answers as a probe does, and a name server. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:http";

/** Starts both at the machine's address on that LAN, and returns the function that stops them. */
export async function startLanServers(address: string): Promise<() => void> {
  const web = createServer((request, reply) => reply.end(`lan ${request.socket.remoteAddress}\n`));
  const names = createSocket("udp4", (query, from) => names.send(buildReply(query, address), from.port, from.address));
  await Promise.all([once(web.listen(8000, address), "listening"), once(names.bind(53, address), "listening")]);
  return () => {
    web.close();
    names.close();
  };
}

/** Only `printer.lan.test` exists, at `address`. The format is that of RFC 1035, section 4.1. */
function buildReply(query: Buffer, address: string): Buffer {
  const question = query.subarray(12, query.indexOf(0, 12) + 5);
  const exists = question.toString("latin1").toLowerCase().startsWith("\x07printer\x03lan\x04test\0");
  const hasAnswer = exists && question.at(-3) === 1;
  const header = [0x81, exists ? 0x80 : 0x83, 0, 1, 0, Number(hasAnswer), 0, 0, 0, 0];
  const record = hasAnswer ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, ...address.split(".").map(Number)] : [];
  return Buffer.from([...query.subarray(0, 2), ...header, ...question, ...record]);
}
