import { z } from "zod";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";

/** On Nodes, by the leader: the board's images that a CronJob or a stopped workload names. A full disk loses them last. */
const restingImagesAnnotation = "bramble.io/resting-images";

export const restingImages = defineJsonAnnotation(restingImagesAnnotation, z.array(z.string()));
