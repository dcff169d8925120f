/** One fault of a board, with its remedy. */
import type { HealthRow } from "#lib/parts/fault.ts";

export function HealthNotice({ row }: { readonly row: HealthRow }) {
  const { part, message, remedy, condition, isCritical } = row;
  return (
    <p class={`notice ${isCritical || condition === "NetworkUnavailable" ? "tone-bad" : "tone-warning"}`}>
      <strong>{part}:</strong> {message}. <strong>Remedy:</strong> {remedy}
    </p>
  );
}
