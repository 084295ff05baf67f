// The other half, which node:test runs in a process of its own.
import "./isolation.mjs";
