/** Answers a board's question about which build of an image a pod runs. Boards never decide that for each other. */

import type { Pod } from "#api/kinds/pod.ts";
import { imageUsesOf, rolloutKeyOf } from "#api/rules/images/pod-images.ts";
import type { Informer } from "#client/informer.ts";
import { type Clock, endsWithin } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { BoardLinks, ImageAnswer, ImageQuestion } from "#protocol/board-link.ts";
import { announcedVersion, listAnnouncedPods } from "../contract/announced-version.ts";
import type { ImagePinner } from "./image-pinner.ts";

export interface ImageAnswerOptions {
  readonly pinner: Pick<ImagePinner, "ensurePin">;
  readonly links: Pick<BoardLinks, "send">;
  readonly pods: Pick<Informer<Pod>, "cache">;
  readonly clock: Clock;
  readonly log: Logger;
}

/** A board waits 10 s for an answer. After this time it gets the answer that the lookup goes on. */
const pendingAfterMs = 8_000;

/** Sends the pinned build to the board. Never rejects: a board that gets no build asks the registry itself. */
export async function answerImageQuestion(
  { pinner, links, pods, clock, log }: ImageAnswerOptions,
  board: string,
  { id, namespace, name, uid, image, policy, nextVersion, rollout }: ImageQuestion,
  signal: AbortSignal,
): Promise<void> {
  let answer: ImageAnswer = { id };
  try {
    const pod = pods.cache.get(`${namespace}/${name}`);
    if (pod?.metadata.uid !== uid || pod.spec.nodeName !== board) throw new Error("the pod is not on this board");
    const isAhead = nextVersion !== undefined;
    if (isAhead && announcedVersion(pod)?.version !== nextVersion) throw new Error("no rollout announces this version");
    const user = isAhead
      ? listAnnouncedPods(pod).find((next) => rollout === undefined || rolloutKeyOf(next) === rollout)
      : pod;
    const use = user && imageUsesOf(user).find((each) => each.image === image && each.policy === policy);
    if (user === undefined || use === undefined) throw new Error("the pod does not name this image");
    const pin = pinner.ensurePin(user, use, signal, isAhead);
    if (await endsWithin(clock, pendingAfterMs, pin)) {
      const { origin, digest, size } = (await pin).spec;
      answer = { id, build: { origin, digest, size } };
    } else answer = { id, isPending: true };
  } catch (error) {
    log.debug("cannot pin an image", { board, pod: `${namespace}/${name}`, image, why: messageOf(error) });
  }
  links.send(board, "image", new TextEncoder().encode(JSON.stringify(answer)));
}
