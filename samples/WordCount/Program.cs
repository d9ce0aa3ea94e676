// Counts the words in the topic "lines". The optional argument is the bootstrap server.
using System.Text.RegularExpressions;
using ActorBroker.Streams;

var builder = new StreamBuilder();
builder.Stream<string?, string?>("lines")
    .SelectManyValues(line => Regex.Matches(line ?? "", @"\w+").Select(word => word.Value.ToLowerInvariant()))
    .GroupBy((_, word) => word, "words")
    .Count("counts")
    .ToStream()
    .SelectValues((word, count) => $"{word}: {count}")
    .To("word-counts");
var topology = builder.Build();
Console.WriteLine(topology.Describe());

using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, press) =>
{
    press.Cancel = true;
    stop.Cancel();
};

await using var streams = new StreamsApplication(topology, new StreamsOptions
{
    ApplicationId = "word-count",
    BootstrapServers = args.FirstOrDefault("localhost:9092"),
});
await streams.RunAsync(stop.Token);
