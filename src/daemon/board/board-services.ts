/** The services that only the daemon's own parts share. */
import { defineLatest, defineService } from "../../lib/parts/part-service.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";

export const membershipService = defineService<VoterMembership>("membership");

/** The addresses of the voters' MQTT control brokers. */
export const votersFeed = defineLatest<readonly string[]>("voters", []);

/** Possible addresses of voters, found by searching the LAN. */
export const votersOnLanFeed = defineLatest<readonly string[]>("voters on the LAN", []);

/** The original board's address, if this board is a clone. */
export const originalFeed = defineLatest<string | undefined>("original board", undefined);
