/** Reasons for a failed pull that are the board's or its link's, and say nothing about the image. */

export const cannotBeReached = "cannot be reached from this board";
export const hasNoSpace = "the board's disk has no space for it";

/** `message` is that of a waiting container. */
export function isPassingPullFailure(message: string): boolean {
  return [cannotBeReached, hasNoSpace].some((words) => message.includes(words));
}
