namespace ActorBroker.Streams.Tests;

/// <summary>Runs alone, because the budget belongs to the process.</summary>
[CollectionDefinition(nameof(RocksDbBudgetTests), DisableParallelization = true)]
[Collection(nameof(RocksDbBudgetTests))]
public sealed class RocksDbBudgetTests
{
    [Fact]
    public void All_tasks_share_one_memory_budget()
    {
        const int budgetBytes = 8 << 20;
        var (original, value) = (RocksDbStoreEngine.MemoryBudgetBytes, new string('x', 4000));
        var definition = StoreHarness.Define() with { Logging = false };
        var tasks = Enumerable.Range(0, 4).Select(_ => new StoreHarness(definition, onDisk: true)).ToList();
        RocksDbStoreEngine.MemoryBudgetBytes = budgetBytes;
        try
        {
            for (var index = 0; index < 16_000; index++)
            {
                tasks[index % 4].Table.Put($"{index}", value);
                tasks[index % 4].Commit();
            }

            Assert.All(tasks, task => Assert.Equal(4000, task.Table.All().Count()));

            // Memtables that are being flushed can exceed the budget.
            Assert.InRange(RocksDbStoreEngine.MemoryUsedBytes, budgetBytes / 4, 3 * budgetBytes);
            Assert.Throws<ArgumentOutOfRangeException>(() => RocksDbStoreEngine.MemoryBudgetBytes = 128);
        }
        finally
        {
            tasks.ForEach(task => task.Dispose());
            RocksDbStoreEngine.MemoryBudgetBytes = original;
        }
    }

    [Fact]
    public void Small_commits_cause_no_flush_while_idle_tasks_fill_the_budget()
    {
        var (original, value) = (RocksDbStoreEngine.MemoryBudgetBytes, new string('x', 1000));
        var definition = StoreHarness.Define() with { Logging = false };
        var tasks = Enumerable.Range(0, 13).Select(_ => new StoreHarness(definition, onDisk: true)).ToList();
        RocksDbStoreEngine.MemoryBudgetBytes = 8 << 20;
        try
        {
            foreach (var idle in tasks.Skip(1))
            {
                for (var key = 0; key < 900; key++)
                {
                    idle.Table.Put($"{key}", value);
                }

                idle.Commit();
            }

            // Each flush starts a new write-ahead log.
            var logs = new HashSet<string>();
            for (var commit = 0; commit < 50; commit++)
            {
                tasks[0].Table.Put("counter", $"{commit}");
                tasks[0].Commit();
                logs.UnionWith(Directory.GetFiles(tasks[0].Folder, "*.log"));
            }

            Assert.Single(logs);
        }
        finally
        {
            tasks.ForEach(task => task.Dispose());
            RocksDbStoreEngine.MemoryBudgetBytes = original;
        }
    }
}
