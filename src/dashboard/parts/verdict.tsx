/** Shows an application's overall status (its verdict) and its addresses. */
import { formatVerdictState, type Verdict } from "#protocol/telemetry/verdict.ts";
import { verdictTone } from "../state/workload-progress.ts";
import { connection } from "../store.ts";
import { Badge } from "./figures.tsx";

/** Shows an application's overall status and the reason; grey while the page is disconnected. */
export function VerdictLine({ verdict }: { readonly verdict: Verdict }) {
  const isLastKnown = connection.value.type === "lost";
  const reason = isLastKnown ? "last known" : verdict.reason;
  return (
    <span class="verdict" title={reason}>
      <Badge tone={isLastKnown ? "quiet" : verdictTone(verdict)}>{formatVerdictState(verdict, Date.now())}</Badge>
      {reason !== undefined && (
        <span class="verdict-reason">
          <span class="unseen">: </span>
          {reason}
        </span>
      )}
    </span>
  );
}

export function isWebUrl(url: string): boolean {
  return /^https?:\/\//.test(url);
}

export interface OpenLinkProps {
  readonly name: string;
  readonly urls: readonly string[] | undefined;
  readonly isSmall?: boolean;
}

/** A link to the first address that a browser can open, or else the first address as text. */
export function OpenLink({ name, urls = [], isSmall = true }: OpenLinkProps) {
  const url = urls.find(isWebUrl);
  if (url === undefined) return <span class="quiet">{urls[0]?.replace(/^tcp:\/\//, "")}</span>;
  return (
    <a
      class={isSmall ? "button small open" : "button primary"}
      href={url}
      target="_blank"
      rel="noreferrer"
      title={url}
      aria-label={`Open ${name}`}
    >
      Open
    </a>
  );
}

export function Addresses({ urls }: { readonly urls: readonly string[] }) {
  if (urls.length === 0) return <span class="nothing">–</span>;
  return (
    <span class="addresses">
      {urls.map((url) =>
        isWebUrl(url) ? (
          <a key={url} href={url} target="_blank" rel="noreferrer">
            {url}
          </a>
        ) : (
          <span key={url}>{url}</span>
        ),
      )}
    </span>
  );
}
