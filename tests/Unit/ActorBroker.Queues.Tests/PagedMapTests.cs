using ActorBroker.Queues.Paging;
using ActorBroker.Queues.Tests.Simulation;

namespace ActorBroker.Queues.Tests;

public sealed class PagedMapTests
{
    private const int MemoryBytes = 16 * 1024;

    private readonly SimulatedPageFile file = new();

    [Fact]
    public async Task Maps_that_evict_each_other_agree_with_sorted_lists_and_leave_no_file()
    {
        var path = Path.Combine(Path.GetTempPath(), $"pages-{Guid.NewGuid():N}");
        var cache = new PageCache(new PageFile(path, 0), maxBytes: 2048, pageBytes: 128);

        var spaces = await Task.WhenAll(Enumerable.Range(1, 4).Select(seed => Task.Run(() => CompareWithList(cache, seed))));

        Assert.True(File.Exists(path));
        Array.ForEach(spaces, static space => space.Close());
        Assert.Equal((0, 0, false), (cache.TotalBytes, cache.MemoryBytes, File.Exists(path)));
    }

    [Theory]
    [InlineData(1, 26)]
    [InlineData(-1, 52)]
    public void Keys_in_order_fill_their_pages_within_the_memory_limit(int step, int maxBytesPerItem)
    {
        var cache = new PageCache(file, MemoryBytes);

        var map = Fill(new(cache), step);

        Assert.InRange(cache.TotalBytes / map.Count, 24, maxBytesPerItem);
        Assert.Equal(MemoryBytes, cache.MemoryBytes);
    }

    [Fact]
    public void A_few_remaining_items_do_not_keep_a_page_each()
    {
        var cache = new PageCache(file, MemoryBytes);
        var map = Fill(new(cache));
        var before = cache.TotalBytes;

        foreach (var value in map.From(new(0)).Where(static value => value % 100 != 0))
        {
            map.Remove(new(0, value));
        }

        Assert.InRange(cache.TotalBytes, 1, before / 10);
    }

    [Fact]
    public void A_full_disk_loses_nothing_and_is_reported_until_it_has_space()
    {
        var cache = new PageCache(file, MemoryBytes);
        file.IsFull = true;

        var map = Fill(new(cache));

        Assert.Contains("the disk is full", cache.FindBlocker());
        file.IsFull = false;
        Assert.Null(cache.FindBlocker());
        Assert.Equal((map.Count, MemoryBytes), (map.From(new(0)).LongCount(), cache.MemoryBytes));
    }

    [Fact]
    public void A_damaged_page_is_an_error()
    {
        var space = new PageSpace(new(file, MemoryBytes));
        var map = Fill(space);

        file.Pages[0][100] ^= 1;

        Assert.Throws<IOException>(() => map.First);
        Assert.True(space.HasFailed);
    }

    private static PagedMap<long> Fill(PageSpace space, int step = 1)
    {
        var map = new PagedMap<long>(space);
        for (var value = 0; value < 20_000; value++)
        {
            map.Set(new(0, step * value), value);
        }

        return map;
    }

    private static PageSpace CompareWithList(PageCache cache, int seed)
    {
        var random = new Random(seed);
        var space = new PageSpace(cache);
        var map = new PagedMap<long>(space);
        var model = new SortedList<long, long>();
        for (var step = 0; step < 4500; step++)
        {
            long key = random.Next(-200, 200);
            Assert.Equal(model.Where(one => one.Key >= key).Select(one => (long?)one.Value).FirstOrDefault(), map.Ceiling(new(key))?.Value);
            Assert.Equal(model.Where(one => one.Key <= key).Select(one => (long?)one.Value).LastOrDefault(), map.Floor(new(key))?.Value);
            var isGrowing = step / 500 % 2 == 0;
            if (random.Next(10) < (isGrowing ? 8 : 1))
            {
                map.Set(new(key), step);
                model[key] = step;
            }
            else
            {
                key = isGrowing || model.Count == 0 ? key : model.GetKeyAtIndex(random.Next(model.Count));
                map.Remove(new(key));
                model.Remove(key);
            }

            Assert.Equal(model.Count, map.Count);
        }

        return space;
    }
}
