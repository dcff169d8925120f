/** Lets pods of several versions have different ports behind the same port of a Service. */

import { z } from "zod";
import { defineJsonAnnotation } from "../meta/json-annotation.ts";

/**
 * On a pod: `{"shop": {"tcp-80": 3000}}`. For each named Service, these are all the ports that the pod serves, by their names,
 * with its own numbers. Unlike with a named `targetPort`, a pod without the annotation is still reached.
 */
export const podTargets = defineJsonAnnotation(
  "bramble.io/target-ports",
  z.record(z.string(), z.record(z.string(), z.int().min(1).max(65_535))),
);
