/** Asks once on the LAN for voters, for commands that end afterwards. */
import { type Clock, delay } from "#lib/clock.ts";
import type { OpenLan } from "./lan-socket.ts";
import { encodeQuestion, readPacket } from "./voter-records.ts";

/** How long to collect answers. A voter that has just answered another board waits for a second. */
const answerMs = 1_500;

/** Asks the LAN for voters, and returns their unverified broker addresses. Rejects if the socket cannot be opened. */
export async function votersOnLan(open: OpenLan, service: string, clock: Clock): Promise<readonly string[]> {
  const found = new Set<string>();
  const lan = await open((packet, sender) => {
    const heard = readPacket(service, packet, sender);
    if (heard?.kind === "answer") for (const voter of heard.voters) found.add(voter);
  });
  if (lan === undefined) return [];
  lan.send(encodeQuestion(service));
  await delay(clock, answerMs);
  lan.close();
  return [...found];
}
