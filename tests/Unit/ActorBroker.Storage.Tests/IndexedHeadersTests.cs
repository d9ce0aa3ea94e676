using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>Uses real files, with index entries both on disk and in memory, and with some batches that have no entry.</summary>
public sealed class IndexedHeadersTests : IDisposable
{
    private readonly DirectoryInfo root = Scratch.Create("actorbroker-headers-");
    private readonly List<int> positions = [];
    private readonly LogManager logs;
    private readonly LogContent content;

    public IndexedHeadersTests()
    {
        logs = LogManager.Open(new LogManagerOptions { Directories = [root.FullName], NodeId = new NodeId(1) });
        var log = logs.GetOrCreate(LogFixture.Partition, LogFixture.Id, LogConfig.Default);
        for (var i = 0; i < 350; i++)
        {
            positions.Add((int)log.View.SizeInBytes);
            log.Append(Batches.Plain(1, i % 10 == 5 ? 10 : 9000 + i), LogFixture.Epoch, 0);
        }

        content = log.View.Content;
    }

    private LogFile Log => content.Segments[0].Log;

    [Fact]
    public void Every_indexed_header_is_found_where_the_OS_allows_it()
    {
        var isSupported = SupportsScatteredReads();
        Log.Read(new byte[content.ActiveSize], 0); // Only cached pages are read.
        using var headers = new IndexedHeaders(Log, content.ActiveOffsetIndex, content.ActiveSize, content.ActiveSize);
        var found = 0;

        foreach (var (offset, position) in positions.Index())
        {
            if (BatchHeader.TryRead(headers.Find(position), out var header))
            {
                Assert.Equal(offset, header.BaseOffset.Value);
                found++;
            }
        }

        Assert.Equal(isSupported ? content.ActiveOffsetIndex.Count : 0, found);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(RecordBatch.BatchLengthAt)]
    [InlineData(RecordBatch.LeaderEpochAt)]
    public void Damage_after_a_read_is_found_in_each_header(int headerByte)
    {
        Assert.Equal(content.ActiveSize, FindEnd());
        foreach (var position in positions)
        {
            FlipBit(position + headerByte);
            Assert.Equal(position, FindEnd());
            FlipBit(position + headerByte);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public void A_truncated_file_ends_the_check_at_the_missing_header(int headerBytes)
    {
        Assert.Equal(content.ActiveSize, FindEnd());

        Log.SetLength(positions[200] + headerBytes);

        Assert.Equal(positions[200], FindEnd());
    }

    [Fact]
    public void A_wrong_or_missing_index_changes_no_result()
    {
        var index = content.Segments[0].OffsetIndex.File;
        var random = new Random(1);
        var entry = new byte[SparseIndex.OffsetEntrySize];
        FlipBit(positions[200] + 4);
        for (var i = 0; i < 300; i++)
        {
            SparseIndex.WriteOffsetEntry(entry, i, random.Next(-100_000, content.ActiveSize + 100_000));
            index.Write(entry, random.Next(256) * entry.Length);
            Assert.Equal(positions[200], FindEnd());
        }

        index.Close();
        File.Delete(index.Path);
        Assert.Equal(positions[200], FindEnd());
    }

    [Fact]
    public void A_failed_read_does_not_return_the_bytes_of_an_earlier_one()
    {
        using var readable = File.OpenHandle(Log.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var unreadable = File.OpenHandle(Log.Path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        using var reader = ScatteredReader.TryRent();

        reader?.Read(readable, [0]);
        reader?.Read(unreadable, [0]);

        Assert.True(reader is null || reader.Find(0).IsEmpty);
    }

    public void Dispose()
    {
        logs.Dispose();
        root.Delete(recursive: true);
    }

    private bool SupportsScatteredReads()
    {
        using var reader = ScatteredReader.TryRent();
        var file = Log.Acquire();
        reader?.Read(file.Handle!, [0]);
        Log.Release();
        return reader is not null && !reader.Find(0).IsEmpty;
    }

    private int FindEnd() => new ReadCheck(content, 0).FindEnd(0, content.ActiveSize);

    private void FlipBit(int position)
    {
        Span<byte> one = stackalloc byte[1];
        Log.Read(one, position);
        one[0] ^= 1;
        Log.Write(one, position);
    }
}
