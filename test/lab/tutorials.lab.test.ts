/**
 * What introductions to Kubernetes have people type.
 *
 * @module-tag long
 */
import { playSessions } from "./play-sessions.ts";

/** Each begins with an empty namespace `default`. */
const sessions = [
  "tutorial-private-image",
  "tutorial-pods",
  "tutorial-configuration",
  "tutorial-operations",
  "tutorial-jobs",
  "tutorial-volumes",
  "tutorial-older-manifests",
  "tutorial-autoscaling",
  "tutorial-scheduling",
];

playSessions("test-tutorials", sessions);
