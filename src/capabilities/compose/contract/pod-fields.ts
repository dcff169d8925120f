/** The fields of a pod that Swarm's templates stand for. Only a pod has them, so texts refer to them as `$(NAME)`. */

/** The path of each field in the downward API, by the name of its variable. */
export const podFieldPaths = {
  BRAMBLE_BOARD_NAME: "spec.nodeName",
  BRAMBLE_POD_NAME: "metadata.name",
  BRAMBLE_POD_UID: "metadata.uid",
} as const;

export type PodField = keyof typeof podFieldPaths;

export function referToPodField(field: PodField): string {
  return `$(${field})`;
}

export function hasPodField(text: string): boolean {
  return Object.keys(podFieldPaths).some((name) => text.includes(`$(${name})`));
}
