import { withBoardTolerations } from "#api/rules/scheduling/board-taints.ts";
import { forNewPods, type MutatingStep } from "./admission.ts";

export const defaultTolerations: MutatingStep = forNewPods((_context, _request, pod) => ({
  ...pod,
  spec: { ...pod.spec, tolerations: [...withBoardTolerations(pod.spec.tolerations)] },
}));
