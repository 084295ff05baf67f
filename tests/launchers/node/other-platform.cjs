Object.defineProperty(process, "arch", { value: "s390x" });
