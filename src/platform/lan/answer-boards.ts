/** Announces a voter on the LAN when it starts, and answers boards of its fleet that ask there. */
import { type Clock, delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Random } from "#lib/random.ts";
import type { Lan, OpenLan } from "./lan-socket.ts";
import { encodeAnswer, readPacket } from "./voter-records.ts";

const checkEveryMs = 60_000;
/** RFC 6762 §6: voters delay their answers by different times, and do not repeat an answer within a second. */
const answerAfterMs = { min: 20, max: 120 };
const answerEveryMs = 1_000;

export interface AnsweringOptions {
  readonly open: OpenLan;
  /** The fleet's mDNS service name; see `mdnsServiceName`. */
  readonly service: string;
  /** This voter's control broker, `192.168.1.11:8883`. */
  readonly voter: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Answers mDNS queries for this voter until the signal aborts. Never rejects. */
export async function answerBoards(options: AnsweringOptions, signal: AbortSignal): Promise<void> {
  const { open, service, voter, clock, random, log } = options;
  const answer = encodeAnswer(service, voter);
  let lan: Lan | undefined;
  let answeredMs = Number.NEGATIVE_INFINITY;
  let isDue = false;
  const answerSoon = () => {
    if (isDue || signal.aborted) return;
    isDue = true;
    const { min, max } = answerAfterMs;
    const waitMs = Math.max(min + (max - min) * random.next(), answeredMs + answerEveryMs - clock.monotonicMs());
    clock.after(waitMs, () => {
      isDue = false;
      if (signal.aborted) return;
      answeredMs = clock.monotonicMs();
      lan?.send(answer);
    });
  };
  let isRefused = false;
  while (!signal.aborted) {
    if (lan !== undefined) lan.join();
    else {
      try {
        lan = await open((packet, sender) => {
          if (readPacket(service, packet, sender)?.kind === "question") answerSoon();
        });
        // Announce now, since long-waiting boards rarely ask. Twice, as multicast is easily lost (RFC 6762 §8.3).
        if (lan !== undefined) for (const afterMs of [0, answerEveryMs]) clock.after(afterMs, answerSoon);
      } catch (error) {
        if (!isRefused) log.warn("boards on the LAN cannot discover this voter", { reason: messageOf(error) });
        isRefused = true;
      }
    }
    await delay(clock, checkEveryMs, signal).catch(() => {});
  }
  lan?.close();
}
