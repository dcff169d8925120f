/**
 * What people do to applications with kubectl: replicas, updates, Services and names, also when a board is lost.
 *
 * @module-tag long
 */
import { applicationSessions } from "./application-sessions.ts";
import { playSessions } from "./play-sessions.ts";

playSessions("test-workloads", applicationSessions);
