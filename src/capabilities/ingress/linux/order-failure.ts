/** Explains why a certificate authority issued no certificate, from the output of the program `lego`. */
import { OrderError } from "../leader/certificates/certificate-authority.ts";

interface Problem {
  readonly host: string;
  /** The ACME error type, such as `rateLimited` (RFC 8555, section 6.7). */
  readonly type: string;
  readonly detail: string;
}

const accountRequiredMessage =
  "it issues certificates only to registered customers: set eab-key-id and eab-hmac-key of the issuer";
const detailLengthMax = 300;

/** Builds an error from lego's `output` for a failed order of `hosts` at the authority's URL `directory`. */
export function toOrderError(printed: string, directory: string, hosts: readonly string[]): OrderError {
  const output = printed.replaceAll(/^time=\S+ level=ERROR .*? error="(.*)"$/gm, (_, error) => unquote(error));
  // A stale nonce is not the cause, because lego retries after it.
  const problems = parseAcmeProblems(output, hosts).filter(({ type }) => type !== "badNonce");
  if (problems.length === 0) return new OrderError(explainConnectionFailure(output, directory));
  return new OrderError(Array.from(new Set(problems.map(explainAcmeProblem))).join("; "), parseRetryTime(output));
}

/** Removes backslash escapes. lego 5 prints its error as a quoted string. */
function unquote(text: string): string {
  return text.replaceAll(/\\(.)/g, (_, character) => (character === "n" ? "\n" : character));
}

/**
 * Extracts the ACME errors from lego's output, such as `… urn:ietf:params:acme:error:dns :: no such name`. Each error
 * is assigned to the first host that its line names, or else to all hosts.
 */
function parseAcmeProblems(output: string, hosts: readonly string[]): readonly Problem[] {
  return output.split("\n").flatMap((line) => {
    const [, type, detail = ""] = /urn:ietf:params:acme:error:(\w+)[\s:"]*(.*)/.exec(line) ?? [];
    if (type === undefined) return [];
    const named = line.split(/[^\w.-]+/).find((word) => hosts.includes(word));
    const text = detail.replace(/, url: \S*$/, "").slice(0, detailLengthMax);
    return [{ host: named ?? (hosts.length === 1 ? hosts.join() : `{${hosts.join(",")}}`), type, detail: text }];
  });
}

function explainAcmeProblem({ host, type, detail }: Problem): string {
  const answer = `(${detail})`;
  switch (type) {
    case "connection":
      if (/resolve/.test(detail)) return explainAcmeProblem({ host, type: "dns", detail });
      return `it cannot reach http://${host}/ ${answer}: let port 80 of this name's address lead to a board`;
    case "dns":
      return `it finds no address of ${host} ${answer}: create the name at your DNS provider`;
    case "unauthorized":
    case "incorrectResponse":
      return `a machine outside this fleet answers http://${host}/ ${answer}: make the name resolve only to the boards`;
    case "rejectedIdentifier":
      return `it issues none for ${host} ${answer}: use a name that it accepts, or another authority`;
    case "caa":
      return `the CAA record of ${host} does not allow it ${answer}: add this authority to the record at your DNS provider`;
    case "rateLimited":
      return `its limit is reached ${answer}`;
    case "externalAccountRequired":
      return accountRequiredMessage;
    default:
      return `it refuses the order ${answer}`;
  }
}

/** Reads the time from a text such as `… retry after 2026-01-01 12:34:56 UTC: see …`. */
function parseRetryTime(output: string): number | undefined {
  const [, date, time] = /retry after (\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)/.exec(output) ?? [];
  return date === undefined ? undefined : Date.parse(`${date}T${time}Z`);
}

function explainConnectionFailure(output: string, directory: string): string {
  const lines = output.split("\n").filter((line) => line.trim() !== "");
  const line = (lines.at(-1) ?? "no message").replace(/^[\d/]+ [\d:]+ /, "");
  // Keep the end of a long line, because lego prints the cause last.
  const message = line.length > detailLengthMax ? `…${line.slice(-detailLengthMax)}` : line;
  if (/External Account Binding/i.test(line)) return accountRequiredMessage;
  if (/x509: /.test(line))
    return `the certificate of ${directory} cannot be verified (${message}): put the certificate of its authority into ca-bundle of the issuer`;
  if (/dial tcp|no such host|timeout|connection refused|EOF/i.test(line))
    return `${directory} does not answer (${message}): check the address, and the leader's connection to it`;
  return `the order failed: ${message}`;
}
