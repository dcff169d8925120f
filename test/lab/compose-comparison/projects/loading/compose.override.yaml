services:
  extended: { command: [overridden], cap_add: [SYS_NICE], working_dir: !reset null }
