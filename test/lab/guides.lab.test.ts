/** What our guides have people type, and the tutorials on the same subjects. */
import { playSessions } from "./play-sessions.ts";

/** Each begins with an empty namespace `default`. */
const sessions = [
  "tutorial-ingress",
  "tutorial-website",
  "tutorial-policies",
  "reach-an-application.md",
  "serve-web-sites.md",
  "restrict-traffic.md",
  "values-for-each-board.md",
  "safe-rollouts.md",
  "keep-data.md",
  "coming-from-k3s.md",
  "run-a-database.md",
  // It is the last one, because it leaves its application running.
  "first-fleet.md",
];

playSessions("test-guides", sessions);
