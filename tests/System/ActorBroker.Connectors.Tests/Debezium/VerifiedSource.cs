using ActorBroker.Connect;
using ActorBroker.Connect.Data.Evolution;
using ActorBroker.Connect.Testing;

namespace ActorBroker.Connectors.Tests.Debezium;

/// <summary>Calls a source as a verification does, while the harness reads and commits its batches.</summary>
internal static class VerifiedSource
{
    /// <summary>Returns the records up to the server's present state.</summary>
    public static Task<List<ConnectRecord>> CatchUpAsync(this SourceHarness harness) =>
        harness.ServeAsync(static source => source.CatchUpAsync(default));

    public static Task<List<ConnectRecord>> RecaptureAsync(this SourceHarness harness, string table, params string?[][] keys) =>
        harness.ServeAsync(source => source.RecaptureAsync(table, keys, default));

    public static async Task<List<ConnectRecord>> ServeAsync(this SourceHarness harness, Func<IVerifiableSource, Task> call)
    {
        using var deadline = new CancellationTokenSource(harness.Timeout);
        List<ConnectRecord> records = [];
        Task? request = null;
        while (request is not { IsCompleted: true })
        {
            deadline.Token.ThrowIfCancellationRequested();
            if (await harness.WaitForBatchAsync(TimeSpan.FromMilliseconds(10)))
            {
                records.AddRange((await harness.ReadBatchAsync())!.Records);
                await harness.CommitAsync();
            }

            request ??= harness.Connector is IVerifiableSource source ? call(source) : null;
        }

        await request;
        return records;
    }

    public static Task WaitForProblemAsync(this SourceHarness harness, string subject) => Eventually.Holds(async () =>
        !await harness.WaitForBatchAsync(TimeSpan.Zero) && harness.Problems.ContainsKey(subject));

    public static async Task<List<ConnectRecord>> ScanAsync(SourceConnector connector, string name)
    {
        await using var tables = await ((IVerifiableSource)connector).OpenTablesAsync(default);
        var table = Assert.Single(await tables.ListAsync(default), table => table.Name == name);
        Assert.Null(table.SkipReason);
        return await tables.ReadAsync(table, default).SelectMany(static batch => batch).ToListAsync();
    }

    public static string?[] KeyOf(ConnectRecord record) =>
        [.. record.Key.Schema!.Fields.Select((field, index) => CanonicalText.Of(field.Schema, ((ConnectStruct)record.Key.Value!)[index]))];
}
