/** Boards and leaders of 0.9.0 know only by these words in a pod's message that it has broken its board's link. */
export const linkReturnedWords = "the link returned after the pod was stopped";

export function tellsOfBrokenLink(message = ""): boolean {
  return message.includes(linkReturnedWords);
}
