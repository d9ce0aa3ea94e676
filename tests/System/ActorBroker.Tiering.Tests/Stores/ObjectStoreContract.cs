using System.Security.Cryptography;
using ActorBroker.ObjectStorage;

namespace ActorBroker.Tiering.Tests.Stores;

/// <summary>The behaviour of every store.</summary>
public abstract class ObjectStoreContract
{
    private protected abstract IObjectStore Open();

    [Fact]
    public async Task An_object_is_read_in_ranges_copied_listed_and_deleted()
    {
        using var store = Open();
        var bytes = RandomNumberGenerator.GetBytes(9_000_001);
        var content = ObjectContent.Of(bytes);
        await store.PutAsync(".a-1/0/x.log", content, default);
        await store.CopyAsync(".a-1/0/x.log", "b-1/0/x.log", content.Size, content.Crc, default);
        Assert.Equal([".a-1/"], (await store.ListAsync(".a-", null, default)).Keys);
        Assert.Equal(["b-1/0/x.log"], (await store.ListAsync("b-1/0/x.log", null, default)).Keys);

        await store.DeleteAsync(".a-1/0/x.log", default);
        await store.DeleteAsync(".a-1/0/x.log", default);
        Assert.Empty((await store.ListAsync(".a-1/0/", null, default)).Keys);
        var range = new byte[1000];
        await store.ReadAsync("b-1/0/x.log", 5_000_000, range, default);
        Assert.Equal(bytes[5_000_000..5_001_000], range);
        Assert.True((await store.GetAsync("b-1/0/x.log", default)).SequenceEqual(bytes));
    }

    [Fact]
    public async Task Missing_and_short_objects_are_damage_and_not_an_outage()
    {
        using var store = Open();
        await store.PutAsync("t/short", ObjectContent.Of([1, 2, 3]), default);
        await Assert.ThrowsAsync<ObjectNotFoundException>(() => store.GetAsync("t/none", default));
        await Assert.ThrowsAsync<ObjectNotFoundException>(() => store.ReadAsync("u/none", 0, new byte[1], default));
        await Assert.ThrowsAsync<CorruptObjectException>(() => store.ReadAsync("t/short", 1, new byte[5], default));
        await Assert.ThrowsAsync<CorruptObjectException>(() => store.ReadAsync("t/short", 9, new byte[5], default));
        await Assert.ThrowsAsync<CorruptObjectException>(() => store.CopyAsync("t/short", "t/copy", 4, 0, default));
    }

    [Fact]
    public async Task A_source_that_changes_during_the_upload_is_not_stored()
    {
        using var store = Open();
        var changed = ObjectContent.Of(new byte[1_000_000]) with { Read = static (buffer, _) => buffer.Fill(1) };
        await Assert.ThrowsAsync<InvalidDataException>(() => store.PutAsync("t/x", changed, default));
        Assert.Empty((await store.ListAsync("t/", null, default)).Keys);
    }
}
