/** Pages share classes, so their styles load with the first page even where their code loads on demand. */
import.meta.glob(["../*/*.css", "!../{admin,analytics,editor,styles}/*", "!./*"], { eager: true });
