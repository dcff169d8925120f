/** `bramble access`: shows who can get into the fleet, lets people in, and revokes credentials. */

import type { Command } from "commander";
import type { ApiTransport } from "#api/exchange.ts";
import { createSender } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { fetchCertificates } from "#protocol/access/certificates.ts";
import type { Credential } from "#protocol/access/credential.ts";
import { listCredentials, readAccessState, type Survey, userCredential } from "#protocol/access/list-credentials.ts";
import { listFacts } from "../answer.ts";
import type { AdministratorFiles, CliActions, CliContext, FleetConnection } from "../cli-actions.ts";
import { nameParser } from "../option-values.ts";
import { formatOption, textTable } from "../output.ts";
import { addConnectionOptions } from "../shared-options.ts";
import { findVoterWarnings } from "./check-voters.ts";
import { type GrantFlags, grantAccess } from "./grant-access.ts";

const cellLengthMax = 200;

export function addAccessCommands(program: Command, actions: CliActions, io: CliContext): void {
  const access = program.command("access").description("show who can get into the fleet; grant and revoke access");
  addConnectionOptions(access.command("list").description("show certificates, people, browsers, readers and tokens"))
    .addOption(formatOption())
    .action(async (flags: AdministratorFiles) => showAccess(await actions.connect(flags), io));
  addConnectionOptions(access.command("grant").description("print a new kubeconfig for a person or a laptop"))
    .argument("<name>", "name of the grant, as in work-laptop", nameParser("the name"))
    .requiredOption("--role <role>", "view, edit, admin, cluster-admin, or a role of your own")
    .option("-n, --namespace <namespace>", "limit the role to this namespace", nameParser("--namespace"))
    .action(async (name: string, flags: AdministratorFiles & GrantFlags) =>
      grantAccess(await actions.connect(flags), name, flags, io),
    );
  addConnectionOptions(
    access.command("revoke").description("revoke a credential on all voters, and close its open connections"),
  )
    .argument("<id>", "an ID from `bramble access list`, or user/NAME for all certificates and roles of a user")
    .option("--yes", "revoke it even if this command runs with it", false)
    .action(async (id: string, flags: AdministratorFiles & { yes: boolean }) =>
      revokeAccess(await actions.connect(flags), id.trim(), flags.yes, io),
    );
}

async function surveyAccess(api: ApiTransport, io: CliContext): Promise<Survey> {
  const send = createSender(api);
  const { certificates } = await fetchCertificates(send);
  return readAccessState(send, certificates, io.nowMs());
}

async function showAccess({ api }: FleetConnection, io: CliContext): Promise<void> {
  const credentials = await listCredentials(await surveyAccess(api, io));
  const rows = credentials.map(({ id, holder, rights, since = "", expires = "", renews, isCaller }) => {
    const end = renews ? "renews itself" : expires.slice(0, 10);
    const cells = [id, isCaller ? `${holder} (you)` : holder, rights, since.slice(0, 10), end];
    return cells.map((cell) => toOneLine(cell, cellLengthMax));
  });
  await io.show({
    text: textTable([["ID", "HOLDER", "RIGHTS", "SINCE", "EXPIRES"], ...rows]),
    items: listFacts(credentials, "id", "holder", "isCaller", "rights", "since", "expires", {
      renews: ({ renews }) => renews === true,
    }),
    json: { credentials: credentials.map(({ roles: _, ...shown }) => shown) },
  });
}

async function revokeAccess(fleet: FleetConnection, id: string, isConfirmed: boolean, io: CliContext): Promise<void> {
  const survey = await surveyAccess(fleet.api, io);
  const credential = await findCredential(survey, id, io);
  if (credential.isCaller && !isConfirmed) {
    throw new UsageError(
      `this command runs with ${credential.id}, and its kubeconfig would stop working. Root on a voter keeps access; elsewhere, first make another kubeconfig with \`bramble access grant\`. To go on, add --yes`,
    );
  }
  // Check the voters before revoking, because the revocation may end this command's own access.
  const warnings = await findVoterWarnings(fleet);
  const advice = await credential.revoke();
  io.out(`${credential.id} is revoked\n`);
  if (advice !== undefined) io.err(`${advice}\n`);
  for (const warning of warnings) io.err(`warning: ${warning}\n`);
}

/** Finds a credential by its id, or by its name alone if that is unique. Throws `UsageError`. */
async function findCredential(survey: Survey, reference: string, io: CliContext): Promise<Credential> {
  const all = await listCredentials(survey);
  const exact = all.filter(({ id }) => id === reference);
  const found = exact.length > 0 ? exact : all.filter(({ id }) => id.slice(id.indexOf("/") + 1) === reference);
  const [credential] = found;
  if (found.length > 1)
    throw new UsageError(`${reference} is ambiguous: give one of ${found.map(({ id }) => id).join(", ")}`);
  if (credential !== undefined) return credential;
  const [, user] = /^user\/(?!system:)(.+)$/.exec(reference) ?? [];
  if (user === undefined)
    throw new UsageError(`there is no credential ${JSON.stringify(reference)}: see \`bramble access list\``);
  io.err(`warning: the fleet has no record of a user ${JSON.stringify(user)}: check the spelling\n`);
  return userCredential(survey, user);
}
