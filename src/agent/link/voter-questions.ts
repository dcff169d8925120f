/** Sends requests of one kind to the home voter over the board's link. Each is answered or times out. */
import type { z } from "zod";
import type { Clock } from "#lib/clock.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { Random } from "#lib/random.ts";
import type { AgentLink, DownKind, UpKind } from "#protocol/board-link.ts";

export interface VoterQuestionsOptions<Answer> {
  readonly link: AgentLink;
  readonly clock: Clock;
  readonly random: Random;
  readonly kind: UpKind & DownKind;
  readonly answerSchema: z.ZodType<Answer>;
  readonly answerMsMax: number;
}

export class VoterQuestions<Question extends { readonly id: string }, Answer extends { readonly id: string }> {
  readonly #options: VoterQuestionsOptions<Answer>;
  readonly #waiting = new Map<string, PromiseWithResolvers<Answer>>();
  #isConnected = false;

  constructor(options: VoterQuestionsOptions<Answer>) {
    const { link, kind, answerSchema } = options;
    this.#options = options;
    link.onConnection((connected) => {
      this.#isConnected = connected;
      if (!connected)
        for (const { reject } of this.#waiting.values()) reject(new Error("the link to the voter was lost"));
    });
    link.onMessage((heard, payload) => {
      const answer = heard === kind ? jsonAs(answerSchema, payload) : undefined;
      if (answer !== undefined) this.#waiting.get(answer.id)?.resolve(answer);
    });
  }

  /** Rejects if no answer arrives, and at once if no voter is connected. */
  async sendQuestion(question: Omit<Question, "id">): Promise<Answer> {
    const { link, clock, random, kind, answerMsMax } = this.#options;
    if (!this.#isConnected) throw new Error("no voter is connected");
    const id = `${random.below(2 ** 32).toString(16)}${random.below(2 ** 32).toString(16)}`;
    const answer = Promise.withResolvers<Answer>();
    this.#waiting.set(id, answer);
    const cancel = clock.after(answerMsMax, () => answer.reject(new Error("the voter did not answer")));
    try {
      link.send(kind, new TextEncoder().encode(JSON.stringify({ id, ...question }))).catch(answer.reject);
      return await answer.promise;
    } finally {
      cancel();
      this.#waiting.delete(id);
    }
  }
}
