/**
 * What people do to applications, in fleets of two releases. kubectl asks b2, whose release is not the leader's.
 *
 * @module-tag long
 */
import { describe } from "vitest";
import { applicationSessions as sessions } from "./application-sessions.ts";
import { lastRelease } from "./last-release.ts";
import { playSessions } from "./play-sessions.ts";

const { commit } = lastRelease;

describe("with the last release as the leader", () => {
  playSessions(`test-led-by-${commit}`, sessions, { builds: { b1: commit, b3: commit } });
});

describe("with the last release as the followers", () => {
  playSessions(`test-leads-${commit}`, sessions, { builds: { b2: commit, b3: commit } });
});
