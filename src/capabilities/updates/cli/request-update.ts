/** Asks the leader for the update of a workload with data, and watches until it is taken. */
import type { Resource } from "#api/resource.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import { askEveryMs, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { sameJson } from "#lib/same-json.ts";
import { type ImageUpdate, imageUpdateResource, type UpdateRequest } from "../contract/image-update.ts";
import { listImages } from "../contract/workload-images.ts";

/** Long enough for an election. */
const answerMsMax = 60_000;

/** Throws `UsageError` if the update needs a person. The request then stays, as it does when the command is closed. */
export async function requestUpdate(
  session: ObjectSession,
  resource: Resource<Workload>,
  workload: Workload,
  state: ImageUpdate,
  request: UpdateRequest,
): Promise<void> {
  const client = new ApiClient(session.api);
  await client.mergePatch(imageUpdateResource, state.metadata, { spec: { request } });
  let shown: string | undefined;
  await poll(session.io, { everyMs: askEveryMs, timeoutMs: answerMsMax }, async (isLate) => {
    // In this order, because the leader changes the workload before it removes the request.
    const { spec, status } = await retryUntilVoterAnswers(session, () =>
      client.get(imageUpdateResource, state.metadata),
    );
    const images = listImages(await retryUntilVoterAnswers(session, () => client.get(resource, workload.metadata)));
    const isTaken = request.images.every(({ container, digest }) =>
      images.some((image) => image.container === container && image.digest === digest),
    );
    if (isTaken) return true;
    if (!sameJson(spec.request, request))
      throw new UsageError("the fleet has dropped the request: see `bramble image updates`");
    const { request: answered, waits, command } = status.data ?? {};
    if (!sameJson(answered, request)) {
      if (isLate()) throw new UsageError("the leader has not answered the request: see `bramble status`");
      return false;
    }
    if (command !== undefined) throw new UsageError(`the update waits: ${waits}`);
    if (waits !== undefined && waits !== shown) session.io.err(`The update waits: ${waits}\n`);
    shown = waits;
    return false;
  });
}
