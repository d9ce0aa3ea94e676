using System.Diagnostics;
using System.Text;
using ActorBroker.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.FaultHarness;

/// <summary>The application under test. It writes a journal without buffering, so that a kill loses no entry.</summary>
internal sealed class WorkerHost(FileStream journal) : IRecordHandler<Job>, IBatchHandler<Job>
{
    private const int MaxAttempts = 3;

    /// <summary>Runs until SIGTERM, or until standard input closes because the suite has exited.</summary>
    public static async Task RunAsync(string group, string journalFile, bool isBatch, string[] properties)
    {
        await using var journal = new FileStream(journalFile, FileMode.Append, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole(static console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services.AddSingleton(journal).AddActorBrokerClient(
            properties.Select(static property => property.Split('=')).ToDictionary(static parts => parts[0], static parts => parts[1]));
        var consumer = builder.Services.AddActorBrokerConsumer(options =>
        {
            (options.GroupId, options.Topics, options.DeadLetterTopic) = (group, [group], $"{group}-dead");
            (options.MaxConcurrency, options.MaxBufferedRecords, options.Retry.MaxAttempts) = (16, 600, MaxAttempts);
        });
        var jobs = RecordDeserializers.From(Deserialize);
        _ = isBatch ? consumer.HandleBatch<WorkerHost, Job>(jobs) : consumer.Handle<WorkerHost, Job>(jobs);
        var host = builder.Build();
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        new Thread(() =>
        {
            Console.In.ReadToEnd();
            lifetime.StopApplication();
        })
        { IsBackground = true }.Start();
        await host.RunAsync();
    }

    public Task HandleAsync(ConsumedRecord<Job> record, CancellationToken cancellation) => HandleAsync([record], cancellation);

    /// <summary>A batch takes effect entirely or not at all, like a database transaction.</summary>
    public async Task HandleAsync(IReadOnlyList<ConsumedRecord<Job>> records, CancellationToken cancellation)
    {
        var start = Stopwatch.GetTimestamp();
        await Task.Delay(records.Any(static record => record.Value!.Kind == JobKind.Slow) ? 600 : Random.Shared.Next(20), cancellation);
        var fails = records.Any(static record => record is { Value.Kind: JobKind.Poison } or { Value.Kind: JobKind.Flaky, Attempt: 1 });
        if (!fails || records is [{ Attempt: MaxAttempts }])
        {
            foreach (var record in records)
            {
                var entry = new JournalEntry(record.Value!, start, Stopwatch.GetTimestamp());
                lock (journal)
                {
                    journal.Write(Encoding.ASCII.GetBytes(entry.ToString()));
                }

                start = Stopwatch.GetTimestamp();
            }
        }

        if (fails)
        {
            throw new IOException("The job failed.");
        }
    }

    private static Job Deserialize(ReadOnlyMemory<byte> bytes) =>
        Job.Parse(Encoding.ASCII.GetString(bytes.Span)) is { Kind: not JobKind.Malformed } job ? job : throw new FormatException();
}
