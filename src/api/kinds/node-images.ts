import { memoize } from "#lib/memoize.ts";
import { fullImageName } from "../rules/images/image-name.ts";
import type { Node } from "./node.ts";

/** The full names of the images that a board's engine has. */
export const imagesOfNode = memoize(
  ({ status }: Node) => new Set((status.images ?? []).flatMap(({ names = [] }) => names.map(fullImageName))),
);
