/** What people do to applications with kubectl: replicas, updates, Services and names, also when a board is lost. */
import { playSessions } from "./play-sessions.ts";

const sessions = [
  "deployments",
  "replicas",
  "services",
  "names",
  "endpoints",
  "service-traffic",
  "lost-board",
  "stateful-sets",
];

playSessions("test-workloads", sessions);
