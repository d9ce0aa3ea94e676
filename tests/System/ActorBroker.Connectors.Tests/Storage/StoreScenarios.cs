using ActorBroker.Connect;
using static ActorBroker.Connectors.Tests.Storage.SinkGroup;

namespace ActorBroker.Connectors.Tests.Storage;

public enum SinkFault
{
    Kill,
    Pause,
    LostResponse,
}

/// <summary>A connector with its own directory in a store, and a function that reads the topic's files.</summary>
internal sealed record StoreSite(SinkGroup Group, Func<Task<IDictionary<string, byte[]>>> ReadAsync)
{
    public async Task<string[]> LinesAsync() => [.. (await ReadAsync()).Values.SelectMany(Lines).Order(StringComparer.Ordinal)];
}

/// <summary>What every store must guarantee.</summary>
internal sealed class StoreScenarios(Func<string[], StoreSite> create)
{
    public const int BudgetBytes = 12 << 20;

    private static readonly string[] ByField = [Partitioner + "FieldPartitioner", "partition.field.name=f"];

    /// <summary>Faults a commit of two files at each step. The successor cuts other files, in other directories.</summary>
    public async Task EveryRecordIsStoredOnceAsync(SinkFault fault)
    {
        var step = 1;
        while (await RunAsync(fault, step))
        {
            step++;
        }

        Assert.InRange(step, 12, 20);
    }

    public async Task ACommitOfManyFilesIsFinishedByTheSuccessorAsync()
    {
        var site = create([.. ByField, "flush.size=16"]);
        var records = Enumerable.Range(0, 16).Select(i => WithField(i, $"{i}".PadLeft(200, 'x'))).ToArray();
        await using var first = await site.Group.JoinAsync();
        first.AfterStep = step => Task.FromResult(first.IsKilled = step == "PublishAsync");
        await Assert.ThrowsAsync<IOException>(() => first.WriteAsync(records));
        Assert.StartsWith("manifest:", site.Group.Committed[Origin].Metadata);
        Assert.Single(await site.LinesAsync());

        await using var second = await site.Group.JoinAsync();
        await second.WriteAsync(records);

        Assert.Equal((16, new SinkCheckpoint(16, "")), ((await site.LinesAsync()).Length, site.Group.Committed[Origin]));
    }

    public async Task ExpiredUploadsAreWrittenAgainAsync()
    {
        var site = create(["flush.size=2"]);
        await using var first = await site.Group.JoinAsync();
        first.AfterStep = step => Task.FromResult(first.IsKilled = step == "CommitAsync");
        await Assert.ThrowsAsync<IOException>(() => first.WriteAsync(Numbers(0, 2)));
        await first.Store.DiscardAsync(Assert.Single(await first.Store.ListStagedAsync(Origin, default)), default);

        await using var second = await site.Group.JoinAsync();
        await second.WriteAsync(Numbers(0, 2));

        Assert.Equal(["0", "1"], await site.LinesAsync());
    }

    /// <summary>The copy has the offset of the first commit, or that of the second, lowered to the end of its log.</summary>
    public async Task FilesAheadOfARecoveredTopicAreMovedAwayAsync(bool isLowered, string killedAfter)
    {
        var site = create(["flush.size=2"]);
        site.Group.TopicId = "east";
        await using var east = await site.Group.JoinAsync();
        await east.WriteAsync(Numbers(0, isLowered ? 4 : 2));
        var copied = site.Group.Committed[Origin] with { Offset = isLowered ? 3 : 2 };
        await east.WriteAsync(Numbers(0, 6)[(isLowered ? 4 : 2)..]);
        (site.Group.TopicId, site.Group.Committed[Origin]) = ("west", copied);
        SinkRecord[] log = [.. Numbers(0, 3), Entry(3, new(null, 13L))];

        await using var killed = await site.Group.JoinAsync();
        killed.AfterStep = step => Task.FromResult(killed.IsKilled = step == killedAfter);
        await Assert.ThrowsAsync<IOException>(() => killed.WriteAsync(log[(int)copied.Offset..]));
        await using var west = await site.Group.JoinAsync();
        await west.WriteAsync(log[(int)site.Group.Committed[Origin].Offset..]);
        if (west.Sought is { } sought)
        {
            await west.WriteAsync(log[(int)sought..]);
        }

        Assert.Equal(["0", "1", "13", "2"], await site.LinesAsync());
        var root = site.Group.Root;
        var moved = await west.Store.ListPublishedAsync($"{root}/_superseded/west", default).ToListAsync();
        Assert.Equal([2, 4], moved.Select(static path => int.Parse(path.Split('/')[^1].Split('+', '.')[2])).Order());
        Assert.Equal(new SinkCheckpoint(4, "topic:west@4"), site.Group.Committed[Origin]);
    }

    /// <summary>The mirror ends in the second of three commits, each of which has a file in two directories.</summary>
    public async Task ACommitOfSeveralDirectoriesIsMovedAwayWholeAsync()
    {
        var site = create([.. ByField, "flush.size=4"]);
        var log = Enumerable.Range(0, 12).Select(static i => Entry(i, new(null, new ConnectMap { ["f"] = $"{i % 2}", ["n"] = (long)i })))
            .ToArray();
        site.Group.TopicId = "east";
        await using var east = await site.Group.JoinAsync();
        await east.WriteAsync(log);
        var stored = await site.LinesAsync();
        (site.Group.TopicId, site.Group.Committed[Origin]) = ("west", site.Group.Committed[Origin] with { Offset = 7 });

        await using var west = await site.Group.JoinAsync();
        await west.WriteAsync(log[7..]);
        Assert.Equal(4, west.Sought);
        await west.WriteAsync(log[4..]);

        Assert.Equal(stored, await site.LinesAsync());
    }

    public async Task TheFilesOfARecreatedTopicStayAsync()
    {
        var site = create(["flush.size=2"]);
        site.Group.TopicId = "old";
        await using var first = await site.Group.JoinAsync();
        await first.WriteAsync(Numbers(0, 6));
        site.Group.TopicId = "new";
        await first.WriteAsync(Entry(0, new(null, 10L)), Entry(1, new(null, 11L)));

        await using var second = await site.Group.JoinAsync();
        await second.WriteAsync();

        Assert.Equal(["0", "1", "10", "11", "2", "3", "4", "5"], await site.LinesAsync());
    }

    public async Task EarlierFilesDoNotHideReusedOffsetsAsync(bool isRecreated)
    {
        var site = create(["flush.size=3"]);
        site.Group.TopicId = "old";
        await using var first = await site.Group.JoinAsync();
        await first.WriteAsync(Numbers(0, 6));
        SinkRecord[] later = [.. Enumerable.Range(1, 3).Select(offset => Entry(offset, new(null, offset + 6L)))];
        if (isRecreated)
        {
            site.Group.TopicId = "new";
            site.Group.Committed.Clear();
        }
        else
        {
            // The task dies with this record in memory.
            await first.WriteAsync(later[0]);
            Assert.Equal(1, site.Group.Committed[Origin].Offset);
        }

        await using var second = await site.Group.JoinAsync();
        await second.WriteAsync(later);

        Assert.Equal(["0", "1", "2", "3", "4", "5", "7", "8", "9"], (await site.LinesAsync()).Order());
    }

    public async Task AFileLargerThanTheBudgetIsUploadedInPartsAsync()
    {
        var site = create(["flush.size=14"]);
        var values = Enumerable.Range(0, 14).Select(i => new string((char)('a' + i), 1_000_000)).ToArray();
        var records = values.Select((value, i) => Entry(i, value)).ToArray();
        await using var task = await site.Group.JoinAsync();
        await task.WriteAsync(records[..^1]);
        Assert.Single(await task.Store.ListStagedAsync(Origin, default));
        Assert.Empty(await site.ReadAsync());
        await task.Sink.CloseAsync([Origin], default);
        Assert.Empty(await task.Store.ListStagedAsync(Origin, default));

        await task.Sink.OpenAsync([Origin], default);
        await task.WriteAsync(records);

        Assert.True(values.Select(value => $"\"{value}\"").SequenceEqual(Lines(Assert.Single(await site.ReadAsync()).Value)));
    }

    public async Task FieldValuesStayInOneDirectoryNameAsync()
    {
        var site = create([.. ByField, "flush.size=3"]);
        await using var task = await site.Group.JoinAsync();

        await task.WriteAsync(
            new[] { "../../x", new string('x', 300), "09:30 a+b&c;é", "50%?#\n" }.Select((text, i) => WithField(i, text)));

        Assert.Equal(
            ["f=..%2F..%2Fx", "f=09%3A30 a+b&c;é", "f=50%25%3F%23%0A"],
            (await site.ReadAsync()).Keys.Select(path => path.Split('/')[^2]).Order(StringComparer.Ordinal));
        Assert.Equal(1, Assert.Single(site.Group.Reported).Offset);
        await using var successor = await site.Group.JoinAsync();
        await successor.WriteAsync();
    }

    private static SinkRecord WithField(long offset, string text) => Entry(offset, new(null, new ConnectMap { ["f"] = text }));

    private async Task<bool> RunAsync(SinkFault fault, int faultyStep)
    {
        var site = create([Partitioner + "HourlyPartitioner", "flush.size=3", "rotate.schedule.interval.ms=7200000"]);
        var log = Numbers(0, 4);
        var steps = 0;
        await using var first = await site.Group.JoinAsync();
        first.AfterStep = _ => ++steps != faultyStep ? Task.CompletedTask : fault switch
        {
            SinkFault.Kill => Task.FromResult(first.IsKilled = true),
            SinkFault.Pause => TakeOverAsync(),
            _ => throw new RetriableConnectException("The response was lost."),
        };
        try
        {
            await DeliverAsync(log[..1]);
            site.Group.Now += TimeSpan.FromHours(1);
            await DeliverAsync(log[1..]);
        }
        catch (IOException) when (fault != SinkFault.LostResponse && steps >= faultyStep)
        {
            await first.Sink.CloseAsync([Origin], default);
        }

        log = Numbers(0, 5);
        await TakeOverAsync();
        Assert.Equal($"step {faultyStep}: 0 1 2 3 4", $"step {faultyStep}: {string.Join(' ', await site.LinesAsync())}");
        Assert.Empty(await first.Store.ListStagedAsync(Origin, default));
        return steps >= faultyStep;

        async Task DeliverAsync(SinkRecord[] batch)
        {
            try
            {
                await first.WriteAsync(batch);
            }
            catch (RetriableConnectException)
            {
                await first.WriteAsync(batch);
            }
        }

        async Task TakeOverAsync()
        {
            site.Group.Now += TimeSpan.FromDays(1);
            await using var successor = await site.Group.JoinAsync();
            await successor.WriteAsync(log.Skip((int)site.Group.Committed.GetValueOrDefault(Origin).Offset));
            site.Group.Now += TimeSpan.FromDays(1);
            await successor.WriteAsync();
        }
    }
}
