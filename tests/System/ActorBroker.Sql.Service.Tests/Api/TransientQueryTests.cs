using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Runtime;

namespace ActorBroker.Sql.Service.Tests.Api;

public sealed class TransientQueryTests
{
    private readonly SqlTransientQueries queries = new(new() { MaxScans = 1, MaxPullQueries = 1, MaxPushQueries = 1 });

    [Fact]
    public async Task Rows_are_computed_off_the_brokers_thread_pool()
    {
        foreach (var kind in Enum.GetValues<SqlTransientKind>())
        {
            await using var query = Admit(kind);
            query.Attach(new(SqlQueryKind.Pull, [], new(null), TimeProvider.System, ChunksAsync()));

            var batches = await Task.Run(async () => await query.ReadAsync(query.Closed).ToListAsync());

            Assert.Equal([false, false], batches.Select(batch => (bool)batch[0].Values[0]!));
        }

        static async IAsyncEnumerable<IEnumerable<SqlResultRow>> ChunksAsync()
        {
            var lazy = Enumerable.Range(0, 1).Select(_ => new SqlResultRow([Thread.CurrentThread.IsThreadPoolThread]));
            yield return lazy;
            await Task.Delay(1);
            yield return lazy;
        }
    }

    [Theory]
    [InlineData("Scan", "sql.max-scans")]
    [InlineData("Pull", "sql.max-pull-queries")]
    public async Task A_query_holds_a_slot_of_its_kind_until_it_ends(string name, string setting)
    {
        var kind = Enum.Parse<SqlTransientKind>(name);
        await using var other = Admit(SqlTransientKind.Push);
        await using (Admit(kind))
        {
            Assert.Contains(setting, Assert.Throws<ServiceException>(() => Admit(kind)).Message);
        }

        Assert.Equal(0, queries.Count(kind));
    }

    private SqlOpenQuery Admit(SqlTransientKind kind) => queries.Admit(kind, new() { Id = $"{kind}" }, CancellationToken.None);
}
