/** The state of the connection, and the ways to restore it. */
import { formatAgo } from "../state/format-values.ts";
import { connection, hash, now, reconnectNow, summary } from "../store.ts";

export function ConnectionState() {
  const { type } = connection.value;
  const words = { connecting: "Connecting", live: "Live", lost: "Not connected", refused: "Signed out" }[type];
  const tone = type === "live" ? "good" : type === "lost" ? "bad" : "quiet";
  return (
    <span class={`connection tone-${tone}`} role="status">
      <span class="dot" aria-hidden="true" />
      {words}
    </span>
  );
}

export function ConnectionBanner() {
  const { value } = connection;
  if (value.type !== "lost") return null;
  const others = listOtherVoters();
  const waitMs = value.retryAtMs - now.value;
  return (
    <div class="banner tone-bad" role="alert">
      <div>
        <strong>No connection to this voter.</strong> Last update:{" "}
        <span aria-live="off">{formatAgo(Math.max(now.value - value.sinceMs, 0))}</span>. Reason: {value.reason}.{" "}
        <span aria-live="off">{waitMs > 0 ? `Trying again in ${Math.ceil(waitMs / 1000)} s.` : "Trying again…"}</span>
        {others.length > 0 && (
          <>
            {" "}
            To go on, sign in on another voter:{" "}
            {others.map(({ node, host }, index) => (
              <span key={node}>
                {index > 0 && ", "}
                {node} at <a href={`https://${host}/dashboard/${hash.value}`}>{host}</a>
              </span>
            ))}
            .
          </>
        )}
      </div>
      <button type="button" class="button" onClick={reconnectNow}>
        Try now
      </button>
    </div>
  );
}

/** The page may have been opened by its voter's address, or by a name such as `pi-1.local`. */
function listOtherVoters() {
  const port = location.port && `:${location.port}`;
  return (summary.value?.voters ?? [])
    .filter(({ node, address }) => address !== "" && node !== location.hostname.split(".")[0])
    .map(({ node, address }) => ({ node, host: `${address.includes(":") ? `[${address}]` : address}${port}` }))
    .filter(({ host }) => host !== location.host);
}
