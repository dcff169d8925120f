/** The fields for the place where a schedule stores its backups. */

import { CheckField, SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import type { Draft } from "#dashboard/parts/form/use-draft.ts";
import { Choices } from "#dashboard/parts/page.tsx";
import { boardsByName } from "#dashboard/store.ts";
import type { CredentialKey } from "../contract/backup-credentials.ts";
import type { ScheduleFields } from "./schedule-fields.ts";

interface TargetFieldsProps {
  readonly draft: Draft<ScheduleFields>;
  /** True for an existing schedule, whose Secret may have the keys already. */
  readonly hasSecret: boolean;
}

const targets = [
  { value: "disk", words: "Disk on a board" },
  { value: "sftp", words: "SFTP server" },
  { value: "s3", words: "S3 bucket" },
] as const;

export function TargetFields({ draft, hasSecret }: TargetFieldsProps) {
  const { value, set } = draft;
  const text = (key: "diskPath" | "sftpLogin" | "sftpPath" | "s3Url") => ({
    value: value[key],
    onChange: (typed: string) => set({ [key]: typed }),
  });
  const credential = (key: CredentialKey) => ({
    value: value.credentials[key] ?? "",
    onChange: (typed: string) => set({ credentials: { ...value.credentials, [key]: typed } }),
    placeholder: hasSecret ? "unchanged" : undefined,
  });
  const names = new Set([...boardsByName.value.map(({ node }) => node), value.board].filter((name) => name !== ""));
  const boardField = (label: string, emptyWords: string) => (
    <SelectField
      label={label}
      value={value.board}
      onChange={(board) => set({ board })}
      options={[{ value: "", words: emptyWords }, ...Array.from(names, (name) => ({ value: name, words: name }))]}
    />
  );
  return (
    <fieldset class="form-group">
      <legend>Where</legend>
      <div>
        <Choices label="Kind of place" options={targets} value={value.target} onChange={(target) => set({ target })} />
      </div>
      {value.target === "disk" && (
        <>
          <div class="form-row">
            {boardField("Board with the disk", "Choose a board")}
            <TextField label="Folder on the disk" placeholder="/mnt/usb/backups" {...text("diskPath")} />
          </div>
          <CheckField
            label="Allow the board's own disk"
            hint="Backups on that disk are lost with the board, so its own data still counts as not backed up. Without this, the folder must be on a disk that you have mounted."
            value={value.allowSystemDisk}
            onChange={(allowSystemDisk) => set({ allowSystemDisk })}
          />
        </>
      )}
      {value.target === "sftp" && (
        <>
          <div class="form-row">
            <TextField label="User and server" placeholder="pi@nas or pi@nas:2222" {...text("sftpLogin")} />
            <TextField label="Folder on the server" placeholder="/srv/backups" {...text("sftpPath")} />
          </div>
          <TextField
            label="Private key"
            hint="An SSH key without a passphrase."
            lines={3}
            {...credential("ssh-privatekey")}
          />
          <TextField
            label="The server's keys"
            hint="The output of ssh-keyscan for that server."
            lines={3}
            {...credential("known_hosts")}
          />
        </>
      )}
      {value.target === "s3" && (
        <>
          <TextField label="Address of the bucket" placeholder="https://s3.example/bucket/home" {...text("s3Url")} />
          <div class="form-row">
            <TextField label="Access key ID" {...credential("access-key-id")} />
            <TextField label="Secret access key" isSecret {...credential("secret-access-key")} />
            <TextField label="Region (optional)" {...credential("region")} />
          </div>
          <TextField label="The server's CA certificate (optional)" lines={2} {...credential("ca.crt")} />
        </>
      )}
      {value.target !== "disk" && boardField("Board that maintains the repository", "Any voter")}
    </fieldset>
  );
}
