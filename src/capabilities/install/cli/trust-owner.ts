/** Gives a fleet that was founded from a card its first signing key. */

import type { OwnerKey } from "#capabilities/upgrades/contract/owner-key.ts";
import { nextKeyList, releaseTrustResource, withKeyChange } from "#capabilities/upgrades/contract/release-trust.ts";
import type { CliActions, CliContext } from "#cli/cli-actions.ts";
import { defaultDataDir } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { isAlreadyExists } from "#client/refusal.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { ownerKeyAdvice } from "./print-results.ts";

/** Leaves a fleet alone that has been given keys meanwhile. Throws `UsageError`. */
export async function trustOwner(
  kubeconfig: string,
  { text, secretPath }: OwnerKey,
  actions: Pick<CliActions, "connect">,
  io: CliContext,
): Promise<void> {
  const trust = withKeyChange(undefined, { list: nextKeyList(undefined, [text], io.nowMs()) });
  try {
    const { api } = await actions.connect({ dataDir: defaultDataDir, kubeconfig });
    await new ApiClient(api).create(releaseTrustResource, trust);
  } catch (cause) {
    if (isAlreadyExists(cause)) return;
    throw new UsageError(`the fleet does not trust your key yet (${messageOf(cause)}): run \`bramble upgrade trust\``, {
      cause,
    });
  }
  io.out(`\n${ownerKeyAdvice(secretPath)}`);
}
