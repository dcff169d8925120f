/** `bramble sign-in`: checks the OpenID Connect providers that people sign in with. */

import { successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { signInPath, signInReportSchema } from "#protocol/operations-exchange.ts";
import { listFacts } from "./answer.ts";
import type { CliContext, FleetConnection } from "./cli-actions.ts";
import { textTable } from "./output.ts";

/** Prints the OpenID Connect providers, and the user of `token` if given. Throws `UsageError` if it is refused. */
export async function checkSignIn({ api }: FleetConnection, token: string | undefined, io: CliContext): Promise<void> {
  const reply = await api.request({ method: "POST", path: signInPath, body: { token } });
  const report = signInReportSchema.parse(successBody(reply));
  const { providers, token: owner } = report;
  const rows = providers.map(({ issuer, audiences, fault }) => [issuer, audiences.join(","), fault ?? "fetched"]);
  await io.show({
    text: textTable([["ISSUER", "AUDIENCES", "KEYS"], ...rows]),
    ifEmpty: "The fleet has no OpenID Connect provider: name one in the ConfigMap kube-system/authentication\n",
    items: listFacts(providers, "issuer", "audiences", "fault"),
    json: report,
  });
  if (owner === undefined) return;
  if ("refusal" in owner) throw new UsageError(`the token is refused: ${owner.refusal}`);
  io.out(
    textTable([
      ["user", owner.user],
      ["groups", owner.groups.join(", ")],
    ]),
  );
}
