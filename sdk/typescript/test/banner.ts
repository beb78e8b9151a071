// Prints while it is imported, as some libraries do.
if (process.env.BANNER) console.log("noise while loading");
