
namespace ActorBroker.Network.Tests;

public sealed class BufferPoolTests
{
    [Fact]
    public async Task At_the_limit_renting_waits_for_a_release()
    {
        using var pool = new BufferPool(1024, limitBytes: 2048, retainedLimitBytes: 4096);
        var first = await pool.RentAsync(1000);
        var second = await pool.RentAsync(1000);

        var third = pool.RentAsync(1000);

        Assert.False(third.IsCompleted);
        first.Release();
        var buffer = await third;
        Assert.Equal(2048, pool.UsedBytes);
        second.Release();
        buffer.Release();
        Assert.Equal(0, pool.BuffersInUse);
    }

    [Fact]
    public async Task Those_who_wait_are_served_in_turn()
    {
        using var pool = new BufferPool(1024, limitBytes: 4096, retainedLimitBytes: 4096);
        var all = await pool.RentAsync(4096);
        var large = pool.RentAsync(4096);
        var small = pool.RentAsync(10);

        all.Release();
        var second = await large;

        Assert.False(small.IsCompleted);
        second.Release();
        (await small).Release();
    }

    [Fact]
    public async Task One_request_above_the_limit_is_let_in_when_no_other_large_one_is_in_use()
    {
        using var pool = new BufferPool(1024, limitBytes: 2048, retainedLimitBytes: 0);
        var small = await pool.RentAsync(1);

        var large = await pool.RentAsync(10_000);
        var next = pool.RentAsync(10_000);

        Assert.False(next.IsCompleted);
        large.Release();
        (await next).Release();
        small.Release();
    }

    [Fact]
    public async Task Small_buffers_have_a_share_that_large_ones_leave_them()
    {
        using var pool = new BufferPool(1024, limitBytes: 8192, retainedLimitBytes: 0, smallShareBytes: 2048);
        var large = await pool.RentAsync(4096);
        var waiting = pool.RentAsync(4096);
        Assert.False(waiting.IsCompleted);

        var small = new[] { await pool.RentAsync(1), await pool.RentAsync(1) };
        var third = pool.RentAsync(1);

        Assert.False(third.IsCompleted);
        small[0].Release();
        (await third).Release();
        large.Release();
        (await waiting).Release();
        small[1].Release();
        Assert.Equal(0, pool.UsedBytes);
    }

    [Fact]
    public async Task A_large_buffer_counts_for_what_it_may_be_used_for()
    {
        using var pool = new BufferPool(1024, limitBytes: 8192, retainedLimitBytes: 0);

        var buffers = new List<PooledBuffer>();
        for (var i = 0; i < 8; i++)
        {
            buffers.Add(await pool.RentAsync(1 << 20, counted: 1000));
        }

        Assert.Equal(8000, pool.UsedBytes);
        var next = pool.RentAsync(1 << 20, counted: 1000);
        Assert.False(next.IsCompleted);
        Assert.All(buffers, buffer => Assert.Equal((1 << 20, 1000), (buffer.Capacity, buffer.Counted)));
        buffers[0].Release();
        (await next).Release();
    }

    [Fact]
    public async Task A_used_buffer_counts_for_all_that_was_written_to_it_and_is_used_again_while_there_is_plenty()
    {
        using var pool = new BufferPool(1024, limitBytes: 100_000, retainedLimitBytes: 1 << 20);
        (await pool.RentAsync(40_000, counted: 40_000)).Release();

        var used = await pool.RentAsync(40_000, counted: 1000);
        var fresh = await pool.RentAsync(40_000, counted: 1000);
        Assert.Equal((40_000, 1000), (used.Counted, fresh.Counted));

        used.Release();
        var other = await pool.RentAsync(20_000, counted: 20_000);
        Assert.Equal(1000, (await pool.RentAsync(40_000, counted: 1000)).Counted);
        other.Release();
        fresh.Release();
    }

    [Fact]
    public async Task When_all_who_have_large_buffers_wait_one_is_let_through_at_a_time()
    {
        using var pool = new BufferPool(1024, limitBytes: 8192, retainedLimitBytes: 0);
        var first = await pool.RentAsync(10_000, counted: 4000);
        var second = await pool.RentAsync(10_000, counted: 4000);

        var one = pool.ExtendAsync(first, counted: 8000, whole: 10_000);
        Assert.False(one.IsCompleted);
        var other = pool.ExtendAsync(second, counted: 8000, whole: 10_000);

        Assert.Same(first, await one);
        Assert.Equal(10_000, first.Counted);
        Assert.False(other.IsCompleted);
        first.Release();
        Assert.Same(second, await other);
        second.Release();
        Assert.Equal(0, pool.UsedBytes);
    }

    [Fact]
    public async Task Trimming_frees_what_was_not_needed_since_the_last_time()
    {
        using var pool = new BufferPool(1024, 1 << 20, 1 << 20);
        var buffers = new[] { await pool.RentAsync(1), await pool.RentAsync(1), await pool.RentAsync(1) };
        Array.ForEach(buffers, buffer => buffer.Release());
        pool.Trim();
        Assert.Equal(3 * 1024, pool.RetainedBytes);
        (await pool.RentAsync(1)).Release();

        pool.Trim();

        Assert.Equal(1024, pool.RetainedBytes);
    }

    [Fact]
    public async Task No_more_than_the_bound_is_retained()
    {
        using var pool = new BufferPool(1024, 1 << 20, retainedLimitBytes: 1024);
        var first = await pool.RentAsync(1);
        var second = await pool.RentAsync(1);

        first.Release();
        second.Release();

        Assert.Equal(1024, pool.RetainedBytes);
    }

    [Fact]
    public async Task Use_after_the_last_release_is_an_error()
    {
        using var pool = new BufferPool(1024, 1 << 20, 1 << 20);
        var buffer = await pool.RentAsync(1);
        var slice = buffer.Memory[..10];
        buffer.Release();

        Assert.Throws<ObjectDisposedException>(() => slice.Span[0]);
        Assert.Throws<ObjectDisposedException>(() => buffer.Release());
    }
}
