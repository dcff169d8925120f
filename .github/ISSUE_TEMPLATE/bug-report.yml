name: Bug report
description: Bramble does something wrong, or not what its manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Issues are public. If the fault lets somebody into a fleet, follow `SECURITY.md` instead.
  - type: textarea
    id: happened
    attributes:
      label: What happened, and what did you expect?
      description: Give the commands that you typed, and the messages in full.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: The file from `bramble report`
      description: >-
        Run `bramble report` on your laptop, or `sudo bramble report` on the board that has the problem. Look through the file,
        then drag it here. If the command fails or is not installed yet, say so.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: The output of `bramble version`
  - type: input
    id: machines
    attributes:
      label: Your boards and your laptop
      description: For a problem with the installation, add the output of `node --version` and `npm --version`.
      placeholder: three Raspberry Pi 4 with Raspberry Pi OS Lite; macOS 15
