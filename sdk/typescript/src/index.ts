export type { About, Attachment, Did, Event, JsonObject, PastCall, Resume, Spent } from "./data.js";
export { serve } from "./serve.js";
export { type Accept, service, type ServiceOptions, type ServiceSocket } from "./service.js";
export { type Agent, CallError, OverBudget, Suspended, type Tool, type Turn } from "./turn.js";
