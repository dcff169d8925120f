/** Makes the links that sign the visitor in to the demo's dashboard. */
import type { ApiTransport } from "#api/exchange.ts";
import { ensureAdministrator } from "#cli/dashboard-command.ts";
import { createSender } from "#client/reply.ts";
import type { Random } from "#lib/random.ts";
import { createSignIn } from "#protocol/access/sign-in-links.ts";
import { dashboardAccount } from "#protocol/dashboard-sign-in.ts";
import { loopback } from "./relay.ts";

const signInMs = 7 * 86_400_000;

interface VisitorLinks {
  /** For the terminal. */
  readonly lasting: string;
  /** For the browser's command line, which every user of the machine can read. */
  readonly once: string;
}

export async function signInVisitor(api: ApiTransport, port: number, random: Random): Promise<VisitorLinks> {
  await ensureAdministrator(api);
  const { token, code } = await createSignIn(createSender(api), dashboardAccount, signInMs, random);
  const page = `http://${loopback}:${port}/dashboard/`;
  return { lasting: `${page}#token=${token}`, once: `${page}#code=${code}` };
}
