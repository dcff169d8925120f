/** The browsers that stay signed in, each with a button that signs it out. */
import { useSignal } from "@preact/signals";
import type { SignInRecord } from "#protocol/dashboard-sign-in.ts";
import { readSavedDevice } from "../link/kept-token.ts";
import { listDevices, revokeDevice } from "../link/remembered-browsers.ts";
import { ActionButton, useIsAllowed } from "../parts/actions.tsx";
import { Ago, Badge } from "../parts/figures.tsx";
import { Nothing, Page } from "../parts/page.tsx";
import { Answered, useAnswer } from "../parts/use-answer.tsx";
import { nameUser } from "../state/name-user.ts";
import { session, signOut } from "../store.ts";

export function BrowsersView() {
  const isAllowed = useIsAllowed({ verb: "list", group: "", resource: "secrets" });
  return (
    <Page title="Signed-in browsers">
      <p class="quiet">Signed in as {nameUser(session.value?.user ?? "")}</p>
      {isAllowed === false && <Nothing>Only an administrator sees which browsers stay signed in.</Nothing>}
      {isAllowed === true && <Devices />}
    </Page>
  );
}

function Devices() {
  const changes = useSignal(0);
  const answer = useAnswer(listDevices, String(changes.value));
  const list = (devices: readonly SignInRecord[]) =>
    devices.length === 0 ? (
      <Nothing>No browser stays signed in. Tick “Remember this device” when you sign in.</Nothing>
    ) : (
      <ul class="card events" aria-label="Remembered browsers">
        {devices.map((device) => (
          <Device key={device.name} device={device} onRevoked={() => (changes.value += 1)} />
        ))}
      </ul>
    );
  return <Answered answer={answer}>{list}</Answered>;
}

function Device({ device, onRevoked }: { readonly device: SignInRecord; readonly onRevoked: () => void }) {
  const { namespace, name, id, since } = device;
  const isThis = readSavedDevice()?.name === name;
  const revoke = async () => {
    if (session.value === undefined) return;
    if (isThis && readSavedDevice()?.token === session.value.token) return signOut();
    await revokeDevice(session.value.api, device);
    onRevoked();
  };
  return (
    <li class="event">
      <Badge tone={isThis ? "good" : "quiet"}>{isThis ? "this device" : id}</Badge>
      <span class="event-message">
        {device.device}{" "}
        <span class="quiet">
          signed in <Ago atMs={Date.parse(since)} />
        </span>
      </span>
      <ActionButton
        label="Revoke"
        isDestructive
        action={{ verb: "delete", group: "", resource: "secrets", namespace, name }}
        run={revoke}
        done={`${device.device} is signed out.`}
      />
    </li>
  );
}
