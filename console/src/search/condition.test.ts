import { describe, expect, it } from "vitest";
import { equality, parseCondition } from "./condition.ts";
import { meaning } from "./meaning.ts";

describe("a condition on a variable", () => {
  it.each([
    ["amount>=10", "amount", { $gte: "10" }],
    ["amount < -1.5", "amount", { $lt: "-1.5" }],
    ["amount != 10", "amount", { $notIn: ["10", '"10"'] }],
    ["due <= 2026-01-31", "due", { $lte: '"2026-01-31"' }],
    ['name > "M"', "name", { $gt: '"M"' }],
    ["customer.id=C7", "customer.id", '"C7"'],
    ["first name == Ada", "first name", '"Ada"'],
    ["url = a?b=c", "url", '"a?b=c"'],
    [equality("a > b", '"x,y=1"'), "a > b", '"x,y=1"'],
  ])("reads %s", (typed, name, value) => {
    expect(parseCondition(typed)).toEqual({ name, value });
  });

  it.each([
    "total",
    "=3",
    "a=>3",
    "a<>3",
    "a>",
    "a>=ten",
    "a<true",
    "a..b=1",
    "a[0]=1",
    "$.a=1",
    "a=1 and b=2",
    "a='x'",
    'a="x',
  ])("rejects %s", (typed) => {
    expect(parseCondition(typed)).toBeTypeOf("string");
  });

  it("is not taken for a business id when it is wrong", () => {
    expect(meaning("amount >= ten")?.kind).toBe("variable");
    expect(meaning("order-4711")?.kind).toBe("business");
  });
});
