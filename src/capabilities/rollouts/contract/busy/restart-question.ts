/** The service with which a board asks its containers before it reboots, or restarts for an upgrade. */
import { defineService } from "#lib/parts/part-service.ts";

export interface RestartQuestion {
  /** Names a container that says "not now" within its limit; undefined if the board may restart. Never rejects. */
  ask(): Promise<string | undefined>;
  /** Stops counting the time until the next question. */
  pause(): void;
}

export type RestartPurpose = "reboot" | "upgrade" | "settings";

/** The limits begin again only with another `round`. */
export type OpenRestartQuestion = (purpose: RestartPurpose, round: string) => Promise<RestartQuestion>;

export const restartQuestionService = defineService<OpenRestartQuestion>("questions before a restart");
