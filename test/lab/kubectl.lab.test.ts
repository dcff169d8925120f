/** What people give kubectl and bramble to do, command by command. */
import { playSessions } from "./play-sessions.ts";

/** In this order: later ones find the pods of earlier ones. */
const sessions = [
  "reading",
  "changing",
  "jobs",
  "workloads",
  "streams",
  "boards",
  "draining",
  "access",
  "extending",
  "bramble",
];

playSessions("test-kubectl", sessions);
