/** Tries one way to a voter, and explains the failures that need a person. */
import type { LinkWay } from "#api/link-way.ts";
import { parseEndpoint } from "#lib/endpoint.ts";
import { errorCodeOf, hasErrorCode, messageOf } from "#lib/errors.ts";
import { isForeignCertificate } from "#platform/host/clients/server-certificate-error.ts";
import { describeInspection, ProxyError } from "#platform/host/network/proxy-tunnel.ts";
import { probeVoter } from "#platform/mqtt/probe-voter.ts";
import type { LinkContext } from "#platform/mqtt/reconnecting-link.ts";
import type { Probed } from "./way-keeper.ts";

export interface ProbeOptions extends Pick<LinkContext, "credentials" | "onUnknownCa"> {
  /** The ids of the voters that the link refuses. */
  readonly refused: readonly string[];
}

export async function probeWay(way: LinkWay, { credentials, onUnknownCa, refused }: ProbeOptions): Promise<Probed> {
  const endpoint = parseEndpoint(way.server);
  if (endpoint === undefined) return { answers: false };
  try {
    const voter = await probeVoter({ endpoint, kind: way.kind }, credentials());
    return { answers: voter !== undefined && !refused.includes(voter) };
  } catch (thrown) {
    if (hasErrorCode(thrown, "SELF_SIGNED_CERT_IN_CHAIN")) onUnknownCa?.(endpoint.host);
    return { answers: false, hindrance: explainFailure(way, thrown) };
  }
}

function explainFailure(way: LinkWay, thrown: unknown): string | undefined {
  const { kind, server, proxy } = way;
  if (kind === "mqttPort") return undefined;
  if (thrown instanceof ProxyError) return thrown.message;
  if (isForeignCertificate(thrown)) return describeInspection(way);
  if (hasErrorCode(thrown, "ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL")) {
    const remedy =
      proxy === undefined
        ? "forward that port to the voter without ending TLS"
        : `the proxy ${proxy} inspects TLS, and must exempt it`;
    return `what answers at ${server} takes no links of boards: ${remedy}`;
  }
  if (proxy === undefined) return undefined;
  return `the proxy ${proxy} lets no TLS handshake with ${server} through (${errorCodeOf(thrown) ?? messageOf(thrown)}): see its log`;
}
