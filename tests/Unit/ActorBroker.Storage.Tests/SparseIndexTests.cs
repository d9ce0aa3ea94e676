using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class SparseIndexTests
{
    private const int Entries = 20_000;

    private readonly MemoryFileSystem disk = new();
    private int reads;

    /// <summary>How far the positions of two entries lie apart, by the number of the entry.</summary>
    public static TheoryData<string, Func<int, int>> Spreads => new()
    {
        { "even", static _ => 4100 },
        { "a little uneven", static i => 4096 + (i * 7919 % 1000) },
        { "small batches, then large ones", static i => i < Entries / 3 ? 4096 : 66_000 },
        { "leaps", static i => i % 500 == 0 ? 1_000_000 : 4096 },
        { "one leap at the end", static i => i == Entries - 10 ? 1_000_000_000 : 4096 },
    };

    [Theory]
    [MemberData(nameof(Spreads))]
    public void A_search_finds_the_last_entry_that_is_not_above(string name, Func<int, int> spread)
    {
        var (index, positions) = Write(spread);
        foreach (var i in Enumerable.Range(0, 500).Select(static i => i * 40).Append(Entries - 1))
        {
            Assert.Equal(i, index.FloorByPosition(positions[i]));
            Assert.Equal(i - 1, index.FloorByPosition(positions[i] - 1));
            Assert.Equal(i, index.FloorByPosition(positions[i] + 1, near: Math.Max(0, i - 60)));
            Assert.Equal(i, index.FloorByPosition(positions[i], near: Entries - 1 - i));
            Assert.Equal(i, index.FloorByOffset(i * 10 + 9));
        }

        Assert.True(reads > 0, name);
    }

    /// <summary>A fetch searches twice for each partition, and each read is a call of the operating system.</summary>
    [Fact]
    public void A_search_in_an_even_index_reads_two_blocks_and_one_near_by_a_single_one()
    {
        var (index, positions) = Write(static i => 4096 + (i * 7919 % 1000));
        reads = 0;
        for (var i = 0; i < 1000; i++)
        {
            index.FloorByPosition(positions[i * 20]);
        }

        Assert.InRange(reads, 1000, 2100);
        reads = 0;
        for (var i = 0; i < 1000; i++)
        {
            index.FloorByPosition(positions[(i * 19) + 100], near: i * 19);
        }

        Assert.Equal(1000, reads);
    }

    [Fact]
    public void The_last_timestamp_is_read_once_and_follows_appends_and_truncations()
    {
        disk.CreateDirectory("/log");
        var file = new LogFile(new FileHandleCache(disk, 10), new PartitionDirectory("/log"), "0.timeindex");
        var index = new SparseIndex(file, SparseIndex.TimeEntrySize, 0);
        var entry = new byte[SparseIndex.TimeEntrySize];
        for (var i = 1; i <= 3; i++)
        {
            SparseIndex.WriteTimeEntry(entry, i * 1000, i);
            index.Append(entry);
            index.WritePending();
            Assert.Equal(i * 1000, index.LastTimestamp);
        }

        var readsBefore = disk.Reads;
        Assert.Equal(3000, index.LastTimestamp);
        Assert.Equal(readsBefore, disk.Reads);

        index.TruncateTo(1);
        Assert.Equal(1000, index.LastTimestamp);
        index.TruncateTo(0);
        Assert.Null(index.LastTimestamp);
    }

    private (IndexView Index, int[] Positions) Write(Func<int, int> spread)
    {
        disk.CreateDirectory("/log");
        var index = new SparseIndex(new LogFile(new FileHandleCache(disk, 10), new PartitionDirectory("/log"), "0.index"), SparseIndex.OffsetEntrySize, 0);
        var positions = new int[Entries];
        var entry = new byte[SparseIndex.OffsetEntrySize];
        for (int i = 0, position = 0; i < Entries; position += spread(i++))
        {
            positions[i] = position;
            SparseIndex.WriteOffsetEntry(entry, i * 10, position);
            index.Append(entry);
        }

        index.WritePending();
        disk.Fault = (operation, _) =>
        {
            reads += operation == "read" ? 1 : 0;
            return null;
        };
        return (index.View, positions);
    }
}
