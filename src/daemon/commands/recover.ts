/** Asks the voter that runs on this machine about a lost majority. The voter's own key is the credential. */
import type { ApiRequest } from "#api/exchange.ts";
import type { SurvivingVoter } from "#cli/cli-actions.ts";
import { successBody } from "#client/reply.ts";
import { FleetUnreachableError, UsageError } from "#lib/errors.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { standingPath, standingSchema } from "#protocol/operations-exchange.ts";
import { recoveryPath, recoveryPlanSchema, voterLogPath, voterLogSchema } from "#protocol/recovery-exchange.ts";

const doctorMsMax = 3_000;

/** Throws `UsageError` if this machine is no voter, or the user may not read its files. */
export async function openSurvivingVoter(dataDir: string): Promise<SurvivingVoter> {
  const directory = new FleetDirectory(dataDir);
  const { node, voterId: formerId, voterOnly } = await directory.readIdentity();
  if (formerId === undefined) {
    throw new UsageError(
      `${node} is no voter, so it lacks the fleet's state: run \`bramble voters recover\` on a voter. If none is left, run \`bramble backup restore fleet\` on a new board`,
    );
  }
  return {
    async plan() {
      const reply = await askOwnVoter(directory, { method: "GET", path: recoveryPath }).catch((cause: unknown) => {
        if (!(cause instanceof FleetUnreachableError)) throw cause;
        const start = voterOnly ? "start `bramble run`" : "run `systemctl start bramble`";
        throw new UsageError(`no voter runs on ${node}: ${start}, and try again; its log tells why it has ended`, {
          cause,
        });
      });
      return recoveryPlanSchema.parse(successBody(reply));
    },
    async recover() {
      try {
        successBody(await askOwnVoter(directory, { method: "POST", path: recoveryPath }));
      } catch (error) {
        // A large state may take longer than a request waits. `isRecovered` shows the result.
        if (!(error instanceof FleetUnreachableError)) throw error;
      }
    },
    async isRecovered() {
      const { voterId } = await directory.readIdentity();
      if (voterId === formerId) return false;
      if (voterId === undefined)
        throw new UsageError(
          `another voter has recovered the fleet too, and ${node} has yielded: see \`bramble status\``,
        );
      const request = { method: "POST", path: standingPath, body: { voterId } } as const;
      const reply = await askOwnVoter(directory, request).catch(() => undefined);
      return standingSchema.safeParse(reply?.body).data?.isMember === true;
    },
  };
}

/** Names the voters whose silence leaves this machine's voter without a majority. Empty in every other case. */
export async function findMissingVoters(dataDir: string): Promise<readonly string[]> {
  try {
    const directory = new FleetDirectory(dataDir);
    if ((await directory.findIdentity())?.voterId === undefined) return [];
    const reply = await askOwnVoter(directory, { method: "GET", path: voterLogPath }, AbortSignal.timeout(doctorMsMax));
    return voterLogSchema.parse(reply.body).missing;
  } catch {
    // Other checks of the doctor report unreadable files, and a Bramble that does not run.
    return [];
  }
}

async function askOwnVoter(directory: FleetDirectory, request: ApiRequest, signal?: AbortSignal) {
  const { ports } = await directory.readIdentity();
  const transport = new HttpsTransport({ server: `127.0.0.1:${ports.api}`, ...(await directory.readPki()) });
  try {
    return await transport.request(request, signal);
  } finally {
    transport.close();
  }
}
