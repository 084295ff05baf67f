// For Jest and Vitest.
const { Skep } = require("skep-bpmn");

let skep;
beforeAll(async () => {
  skep = await Skep.start();
});
afterEach(() => skep.reset());
afterAll(() => skep.stop());

test.each([1, 2])("starts in real time %d", async () => {
  expect(await skep.now()).not.toEqual(new Date("2020-01-01"));
  await skep.pinClock(new Date("2020-01-01"));
});
