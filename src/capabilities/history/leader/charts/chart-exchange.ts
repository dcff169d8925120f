/**
 * What voters tell each other about charts. A voter that was away, or is new, lacks samples. It asks the others for a series
 * when somebody looks at it, so charts that nobody reads cost no traffic.
 */
import { z } from "zod";
import { type Clock, endsWithin } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { VoterTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import type { ChartRange } from "../../contract/charts.ts";
import { excerptSchema } from "./excerpt.ts";
import type { SeriesTable } from "./series-table.ts";

const questionSchema = excerptSchema.pick({ key: true, range: true });
const messageSchema = z.discriminatedUnion("charts", [
  questionSchema.extend({ charts: z.literal("ask") }),
  excerptSchema.extend({ charts: z.literal("answer") }),
  z.object({ charts: z.literal("save") }),
]);
type Message = z.infer<typeof messageSchema>;

/** Each message begins so. The boards' measurements share the channel, and need not be parsed twice. */
const messageStart = new TextEncoder().encode('{"charts"');
const answerMsMax = 1_000;
const askAgainMs = 10 * 60_000;

export interface ChartExchangeOptions {
  readonly table: SeriesTable;
  readonly voters: Pick<VoterTelemetryCarrier, "sendToOthers" | "onMessage">;
  readonly otherVoterCount: () => number;
  readonly clock: Clock;
  /** Called when the leader has found a new problem. */
  readonly onProblem: () => void;
}

interface Question {
  readonly askedMs: number;
  readonly answerers: Set<string>;
  readonly answered: PromiseWithResolvers<void>;
}

export class ChartExchange {
  readonly #options: ChartExchangeOptions;
  /** The recent questions, by range and key. */
  readonly #questions = new Map<string, Question>();

  constructor(options: ChartExchangeOptions) {
    this.#options = options;
    options.voters.onMessage((from, payload) => {
      if (!messageStart.every((byte, index) => payload[index] === byte)) return;
      const message = jsonAs(messageSchema, payload);
      if (message !== undefined) this.#receive(from, message);
    });
  }

  announceProblem(): void {
    this.#send({ charts: "save" });
  }

  /** Fills the gaps of a series from the other voters. Waits briefly for them; a later answer serves the next reader. */
  async complete(key: string, range: ChartRange): Promise<void> {
    const { clock, otherVoterCount } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const [id, { askedMs }] of this.#questions) if (nowMs - askedMs >= askAgainMs) this.#questions.delete(id);
    if (otherVoterCount() === 0 || this.#questions.has(`${range} ${key}`)) return;
    const answered = Promise.withResolvers<void>();
    this.#questions.set(`${range} ${key}`, { askedMs: nowMs, answerers: new Set(), answered });
    this.#send({ charts: "ask", key, range });
    await endsWithin(clock, answerMsMax, answered.promise);
  }

  #receive(from: string, message: Message): void {
    const { table, clock, otherVoterCount, onProblem } = this.#options;
    if (message.charts === "save") {
      onProblem();
      return;
    }
    const { key, range } = message;
    if (message.charts === "ask") {
      const part = table.get(key)?.excerpt(range, "all") ?? { range, strides: [], columns: [] };
      this.#send({ charts: "answer", key, ...part });
      return;
    }
    if (message.strides.length > 0) table.open(key)?.merge(message, epochMs(clock.now()), false);
    const question = this.#questions.get(`${range} ${key}`);
    if (question !== undefined && question.answerers.add(from).size >= otherVoterCount()) question.answered.resolve();
  }

  #send(message: Message): void {
    this.#options.voters.sendToOthers(new TextEncoder().encode(JSON.stringify(message)));
  }
}
