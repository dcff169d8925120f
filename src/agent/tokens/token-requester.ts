/** Requests tokens from the home voter over the board's link. Each request is answered, refused, or times out. */

import pLimit from "p-limit";
import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";
import { type AgentLink, type TokenAnswer, type TokenRequest, tokenAnswerSchema } from "#protocol/board-link.ts";
import { VoterQuestions } from "../link/voter-questions.ts";

const answerMsMax = 5_000;
/** Limits parallel requests, because a board that has just started requests tokens for all its pods. */
const questionsAtOnce = 8;

export class TokenRequester {
  readonly #questions: VoterQuestions<TokenRequest, TokenAnswer>;
  readonly #slots = pLimit(questionsAtOnce);

  constructor(link: AgentLink, clock: Clock, random: Random) {
    const kind = "token";
    this.#questions = new VoterQuestions({ link, clock, random, kind, answerSchema: tokenAnswerSchema, answerMsMax });
  }

  /** Returns the token. Rejects if it is refused or no answer arrives, and at once if no voter is connected. */
  async requestToken(request: Omit<TokenRequest, "id">): Promise<string> {
    const answer = await this.#slots(() => this.#questions.sendQuestion(request));
    if (answer.type === "refused") throw new Error(answer.why);
    return answer.token;
  }
}
