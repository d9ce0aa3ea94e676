using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Tests.Stores;

public sealed class DirectoryStoreTests : ObjectStoreContract, IDisposable
{
    private readonly DirectoryInfo root = Scratch.Create("store-");

    public void Dispose() => root.Delete(recursive: true);

    [Fact]
    public async Task The_file_of_a_crashed_upload_is_listed_and_deleted_with_its_key()
    {
        using var store = Open();
        await File.WriteAllTextAsync(Path.Join(root.CreateSubdirectory("t/0").FullName, "x.log~1234"), "part");
        await store.DeleteAsync(Assert.Single((await store.ListAsync("t/0/", null, default)).Keys), default);
        Assert.Empty(root.GetFileSystemInfos());
    }

    [Fact]
    public async Task A_missing_root_is_an_outage_and_is_not_created()
    {
        using var store = new DirectoryStore(Path.Join(root.FullName, "unmounted"));
        await Assert.ThrowsAsync<DirectoryNotFoundException>(() => store.PutAsync("t/x", ObjectContent.Of([1]), default));
        await Assert.ThrowsAsync<DirectoryNotFoundException>(() => store.DeleteAsync("t/x", default));
        Assert.Empty(root.GetFileSystemInfos());
    }

    private protected override IObjectStore Open() => new DirectoryStore(root.FullName);
}
