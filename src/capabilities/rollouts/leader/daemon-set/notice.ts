/** The pod that shows that a board cannot fetch the next version (`contract/notice-pod.ts`). Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import type { BoardView, Target } from "#controllers/daemon-set/board-view.ts";
import { podForBoard } from "#controllers/daemon-set/pod-for-board.ts";
import { noticeGate } from "../../contract/notice-pod.ts";
import { findFetchError } from "./fetch-first.ts";

interface Notice {
  readonly board: string;
  readonly target: Target;
  readonly message: string;
  readonly pod: Pod | undefined;
}

/** Plans one placeholder pod that shows an image pull error. It stays on the same board while the pull fails there. */
export function planNotice(boards: readonly BoardView[], existing: readonly Pod[]): Notice | undefined {
  const notices = boards.flatMap((board): Notice | [] => {
    const { name, target } = board;
    const trouble = findFetchError(board);
    if (trouble === undefined) return [];
    const pod = existing.find((each) => boardOfPod(each) === name && versionOfPod(each) === target.hash);
    return {
      board: name,
      target,
      pod,
      message: `${name} keeps its old pod, because it cannot fetch this one's images: ${trouble}`,
    };
  });
  return notices.find(({ pod }) => pod !== undefined) ?? notices[0];
}

export function buildNoticePod({ board, target }: Notice, name: string): Pod {
  const pod = podForBoard(target.set, board, target.hash, name);
  return { ...pod, spec: { ...pod.spec, nodeName: undefined, schedulingGates: [{ name: noticeGate }] } };
}

export function buildNoticePodStatus({ spec, status }: Pod, message: string): Pod["status"] {
  const state = { waiting: { reason: "ImagePullBackOff", message } };
  const containerStatuses = spec.containers.map(({ name, image = "" }) => ({
    name,
    image,
    imageID: "",
    state,
    lastState: {},
    ready: false,
    restartCount: 0,
  }));
  return { ...status, containerStatuses };
}
