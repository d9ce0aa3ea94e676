using System.Text;

namespace ActorBroker.Streams.Tests;

public sealed class StoreBehaviorTests
{
    [Fact]
    public void Byte_map_matches_a_sorted_dictionary_through_splits_and_compactions()
    {
        var (map, model, random) = (new ByteMap(), new SortedDictionary<int, string>(), new Random(1));
        for (var step = 1; step <= 60_000; step++)
        {
            var number = random.Next(5000);
            var key = StreamSerdes.Int32.Serialize(number);
            if (step % 7000 == 0)
            {
                map.RemoveBefore(key);
                model = new(model.Where(entry => entry.Key >= number).ToDictionary());
            }
            else if (random.Next(3) == 0)
            {
                map.Remove(key);
                model.Remove(number);
            }
            else
            {
                map.Set(key, Encoding.UTF8.GetBytes(model[number] = random.GetHexString(random.Next(50))));
            }

            if (step % 2000 == 0)
            {
                Assert.Equal(model.Values, model.Keys.Select(known => Read(map.Find(StreamSerdes.Int32.Serialize(known)))));
                Assert.Equal(model.Values, map.Order.Scan(StoreKeyRange.All).Select(Read));
                Assert.Equal(model.Values.Reverse(), map.Order.Scan(new([], null, Descending: true)).Select(Read));
            }
        }

        string Read(int slot) => Encoding.UTF8.GetString(map.ValueAt(slot).Bytes);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1000)]
    public void Cache_forwards_an_unbroken_chain_of_old_and_new_values(int cacheBytes)
    {
        using var task = new StoreHarness(StoreHarness.Define(), cacheBytes: cacheBytes);
        var (downstream, random) = (new Dictionary<string, string?>(), new Random(1));
        Assert.True(task.As<ICachingStore<string, string>>().TrySetFlushListener(Receive, sendOldValues: true));
        for (var step = 1; step <= 500; step++)
        {
            task.Offset = step;
            task.Table.Put($"{random.Next(5)}", random.Next(4) == 0 ? null : $"{step}", step);
            Assert.Equal(step, task.Offset);
            if (step % 20 == 0)
            {
                task.Commit();
                Assert.All(downstream, entry => Assert.Equal(task.Table.TryGet(entry.Key, out var value) ? value : null, entry.Value));
            }
        }

        Assert.InRange(task.Changelog.Count, 100, 499);
        Assert.Equal(task.Changelog.OrderBy(record => record.TimestampMs), task.Changelog);

        void Receive(string key, Maybe<string> value, Maybe<string> old, long timestampMs, Records.RecordHeader[]? headers)
        {
            Assert.Equal((downstream.GetValueOrDefault(key), timestampMs), (old.Value, task.Offset));
            downstream[key] = value.Value;
        }
    }

    /// <summary>KAFKA-14172.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_task_that_was_a_standby_in_between_has_no_stale_cache(bool onDisk)
    {
        using var task = new StoreHarness(StoreHarness.Define(), onDisk, 1000);
        task.Table.Put("a", "committed");
        task.Commit();
        task.Table.Put("a", "cached");
        task.State.Deactivate();
        task.Write("a"u8, "from the other owner"u8, 5);
        task.Commit(locally: false);
        task.Abort();
        task.Commit();

        Assert.Equal([new("a", "from the other owner", 5)], task.Table.All());
        Assert.Equal(2, task.Changelog.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_scan_ends_although_the_processor_writes_ahead_of_it(bool onDisk)
    {
        using var task = new StoreHarness(StoreHarness.Define(), onDisk);
        task.Table.Put("a", "1");
        task.Table.Put("c", "3");
        task.Commit();
        task.Table.Put("b", "2");
        foreach (var entry in task.Table.All().Take(10))
        {
            task.Table.Delete(entry.Key);
            task.Table.Delete("c");
            task.Table.Put($"{entry.Key}+", entry.Value);
        }

        Assert.Equal(["a+", "b+"], task.Table.All().Select(entry => entry.Key));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Concurrent_readers_see_only_whole_commits(bool onDisk)
    {
        using var task = new StoreHarness(StoreHarness.Define(), onDisk);
        var global = (IKeyValueStore<string, string>)task.State.CreateReader("s");
        var writer = Task.Run(() =>
        {
            for (var round = 0; round < 1000; round++)
            {
                task.Table.Put("a", "uncommitted");
                task.Table.Put("b", "committed", round);
                task.Table.Put("a", "committed", round);
                task.Commit();
            }
        });
        var isConsistent = true;
        while (!writer.IsCompleted)
        {
            isConsistent &= task.Query().DistinctBy(row => row.TimestampMs).Count() <= 1;
            isConsistent &= global.All().All(entry => entry.Value == "committed");
            await Task.Yield();
        }

        await writer;
        Assert.True(isConsistent);
        Assert.Throws<NotSupportedException>(() => global.Delete("a"));
        task.State.Dispose();
        Assert.Throws<ObjectDisposedException>(() => task.Query());
        Assert.Throws<ObjectDisposedException>(() => global.TryGet("a", out _));
    }

    [Fact]
    public void The_highest_timestamp_expires_other_windows_without_overflow()
    {
        using var task = new StoreHarness(StoreHarness.Define(StateStoreKind.Window));
        var store = task.As<IWindowStore<string, string>>();
        store.Put("a", long.MaxValue, "last");
        store.Put("a", 0, "expired");
        task.Commit();

        Assert.Equal("last", Assert.Single(store.Fetch("a", long.MinValue, long.MaxValue)).Value);
        Assert.Equal("last", Assert.Single(store.FetchAll(long.MinValue, long.MaxValue)).Value);
        Assert.Equal(1, task.Dropped);
    }

    [Fact]
    public void The_changelog_of_another_kind_of_store_is_named_in_the_error()
    {
        using var task = new StoreHarness(StoreHarness.Define());
        task.Table.Put("a", "1");
        task.Commit();
        task.Definition = StoreHarness.Define(StateStoreKind.Session);

        Assert.Contains("offset 0 of app-s-changelog", Assert.Throws<StreamsException>(() => task.Reopen()).Message);
    }
}
