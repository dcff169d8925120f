/** Shows what the user's roles hide, and lets users who cannot list namespaces enter another one. */
import { useSignal } from "@preact/signals";
import { dnsLabel } from "#api/validation/names.ts";
import { subjectLabels } from "../link/topic-filters.ts";
import { hidden, seenNamespaces, showNamespace } from "../store.ts";

export function ScopeBanner() {
  const left = subjectLabels(hidden.value);
  const seen = seenNamespaces.value;
  if (left.length === 0 && seen === undefined) return null;
  return (
    <section class="banner tone-quiet scope" aria-label="Your access">
      <p>
        {seen !== undefined && seen.length > 0 && (
          <>
            You see the {seen.length === 1 ? "namespace" : "namespaces"} <strong>{seen.join(", ")}</strong>.{" "}
          </>
        )}
        {left.length > 0 && <>Your roles do not show: {left.join(", ")}.</>}
      </p>
      {seen !== undefined && <AnotherNamespace />}
    </section>
  );
}

function AnotherNamespace() {
  const name = useSignal("");
  const words = useSignal("");
  const show = async () => {
    const wanted = name.value.trim();
    words.value = "";
    if (dnsLabel(wanted) !== undefined) words.value = "Use only lower-case letters, digits and hyphens.";
    else if (await showNamespace(wanted)) name.value = "";
    else words.value = `Your roles give no access to ${wanted}.`;
  };
  return (
    <form
      class="scope-form"
      onSubmit={(event) => {
        event.preventDefault();
        void show();
      }}
    >
      <input
        class="field"
        aria-label="Another namespace"
        placeholder="Another namespace"
        autocapitalize="none"
        autocomplete="off"
        spellcheck={false}
        value={name.value}
        onInput={({ currentTarget }) => (name.value = currentTarget.value)}
      />
      <button type="submit" class="button" disabled={name.value.trim() === ""}>
        Show
      </button>
      <span role="status">{words.value}</span>
    </form>
  );
}
