/** Shows the first steps on a new fleet's first page. An established fleet loads no code and asks nothing for them. */
import { signal } from "@preact/signals";
import { onDemand } from "../parts/on-demand.tsx";
import { isLoaded, session, summary, workloads } from "../store.ts";

const FirstStepsCard = onDemand(() => import("./first-steps-card.tsx").then((code) => code.FirstStepsCard));

/** A fleet is new until one of its applications has this age. */
const newForMs = 14 * 24 * 3600 * 1000;
const storageKey = "bramble.first-steps-closed";
/** The fleet whose first steps are done or dismissed. The CA tells it from a later fleet at the same address. */
const closedFor = signal(localStorage.getItem(storageKey));

export function FirstSteps() {
  const fleet = session.value?.facts.caSha256;
  // The demo has taken the first two steps, and refuses the others.
  if (session.value?.facts.isDemo) return null;
  if (fleet === undefined || fleet === closedFor.value || !isNewFleet()) return null;
  const close = () => {
    localStorage.setItem(storageKey, fleet);
    closedFor.value = fleet;
  };
  return <FirstStepsCard onClose={close} />;
}

function isNewFleet(): boolean {
  // Until all messages have arrived, an old application may still be among them.
  if (!isLoaded.value && summary.value?.pods.total !== 0) return false;
  return workloads.value.values().every(({ created }) => Date.now() - Date.parse(created) < newForMs);
}
