/** The messages that the service has sent. The service shares this module with its test. */
export const outbox: Array<string> = []
