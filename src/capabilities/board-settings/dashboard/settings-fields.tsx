/** The fields for each kind of setting. */
import { CheckField, ListField, SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import type { Draft } from "#dashboard/parts/form/use-draft.ts";
import {
  type ConfigRow,
  configExamples,
  configKeys,
  emptyNetwork,
  type KeysRow,
  type SettingsForm,
} from "./form-values.ts";
import { newPasswordId } from "./password-secrets.ts";
import { interfaceNames, interfaceWords } from "./settings-facts.ts";

interface FieldsProps {
  readonly draft: Draft<SettingsForm>;
}

const switches = [
  { value: "", words: "As it is" },
  { value: "on", words: "On" },
  { value: "off", words: "Off" },
] as const;

export function TimeFields({ draft: { value, set } }: FieldsProps) {
  return (
    <div class="form-row">
      <TextField
        name="timeZone"
        label="Time zone"
        hint="Such as Europe/Berlin."
        suggestions={Intl.supportedValuesOf("timeZone")}
        value={value.timeZone}
        onChange={(timeZone) => set({ timeZone })}
      />
      <TextField
        label="Time servers"
        hint="Names or addresses, with commas between them."
        value={value.timeServers}
        onChange={(timeServers) => set({ timeServers })}
      />
    </div>
  );
}

export function NetworkFields({ draft: { value, set } }: FieldsProps) {
  return (
    <ListField
      label="Wi-Fi networks"
      hint="The preferred one comes first. For a new password, add the network again with “The router gets this password later”. Change the router when all boards are prepared."
      noun="network"
      emptyRow={emptyNetwork}
      value={value.wifi}
      onChange={(wifi) => set({ wifi })}
    >
      {(row, setRow, index) => (
        <>
          <TextField
            name={`wifi.${index}.ssid`}
            label="Network name"
            value={row.ssid}
            onChange={(ssid) => setRow({ ssid })}
          />
          {!row.open && (
            <TextField
              name={`wifi.${index}.password`}
              label="Password"
              isSecret
              placeholder={row.stored?.secretName === undefined ? undefined : "unchanged"}
              value={row.password}
              onChange={(password) => setRow({ password, passwordId: newPasswordId() })}
            />
          )}
          <div class="form-checks">
            <CheckField
              label="The router gets this password later"
              value={row.upcoming}
              onChange={(upcoming) => setRow({ upcoming })}
            />
            <CheckField label="Hidden" value={row.hidden} onChange={(hidden) => setRow({ hidden })} />
            <CheckField label="Open" value={row.open} onChange={(open) => setRow({ open })} />
          </div>
        </>
      )}
    </ListField>
  );
}

export function KeyFields({ draft: { value, set } }: FieldsProps) {
  return (
    <ListField<KeysRow>
      label="SSH keys"
      hint="To take a key off the boards, delete its line and keep the user. Keys that Bramble has not added stay."
      noun="user"
      emptyRow={{ user: "", keys: "" }}
      value={value.sshKeys}
      onChange={(sshKeys) => set({ sshKeys })}
    >
      {(row, setRow, index) => (
        <>
          <TextField
            name={`sshKeys.${index}.user`}
            label="User"
            placeholder="pi"
            value={row.user}
            onChange={(user) => setRow({ user })}
          />
          <TextField
            name={`sshKeys.${index}.keys`}
            label="Public keys"
            placeholder="ssh-ed25519 AAAA…"
            lines={3}
            value={row.keys}
            onChange={(keys) => setRow({ keys })}
          />
        </>
      )}
    </ListField>
  );
}

export function InterfaceFields({ draft: { value, set } }: FieldsProps) {
  return (
    <fieldset class="form-group">
      <legend>Interfaces of a Raspberry Pi</legend>
      <p class="hint">
        A change reboots each board once. No real Pi firmware has tried this yet, so begin with a board that you can
        reach.
      </p>
      <div class="form-row">
        {interfaceNames.map((name) => (
          <SelectField
            key={name}
            label={interfaceWords[name]}
            options={switches}
            value={value[name]}
            onChange={(to) => set({ [name]: to })}
          />
        ))}
      </div>
    </fieldset>
  );
}

const keyOptions = configKeys.map((key) => ({ value: key, words: key }));

export function ConfigFields({ draft: { value, set } }: FieldsProps) {
  const unused = configKeys.find((key) => !value.config.some((row) => row.key === key));
  return (
    <>
      <SelectField
        label="Metered link"
        hint="A metered board sends less, and notices changes later."
        options={switches}
        value={value.metered}
        onChange={(metered) => set({ metered })}
      />
      <ListField<ConfigRow>
        label="Bramble's configuration"
        hint="A change restarts Bramble on each board, but no pod."
        noun="key"
        emptyRow={{ key: unused ?? "logLevel", value: "" }}
        value={value.config}
        onChange={(config) => set({ config })}
      >
        {(row, setRow, index) => (
          <>
            <SelectField
              name={`config.${index}.key`}
              label="Key"
              options={keyOptions}
              value={row.key}
              onChange={(key) => setRow({ key })}
            />
            <TextField
              name={`config.${index}.value`}
              label="Value"
              placeholder={String(configExamples[row.key])}
              value={row.value}
              onChange={(text) => setRow({ value: text })}
            />
          </>
        )}
      </ListField>
    </>
  );
}
