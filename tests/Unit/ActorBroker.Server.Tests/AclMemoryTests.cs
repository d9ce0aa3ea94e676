using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Server.Tests;

public sealed class AclMemoryTests
{
    [Fact]
    public void New_acls_are_rejected_until_others_are_deleted()
    {
        var budget = new MemoryBudget(new(8 << 20), TimeProvider.System);
        var acls = AclTable.Empty;
        using var memory = new AclMemory(() => acls, budget, TimeProvider.System);

        while (acls.Count < 10_000 && memory.Admit(Create(acls.Count)) is null)
        {
            acls = acls.Add(Guid.NewGuid(), Create(acls.Count).Acls[0].Acl);
        }

        Assert.InRange(acls.Count, 1000, 3000);
        Assert.Contains("limits.memory", memory.Admit(Create(-1_000_000)), StringComparison.Ordinal);
        Assert.Null(memory.Admit(Create(0)));
        acls = acls.ById.Keys.Aggregate(acls, static (left, id) => left.Remove(id));
        Assert.Null(memory.Admit(Create(-1_000_000)));
        Assert.Equal(0, acls.Bytes);
    }

    [Fact]
    public async Task Acls_count_against_the_quota_of_their_creator_until_they_are_deleted()
    {
        var budget = new MemoryBudget(new(512 << 20), TimeProvider.System) { Quotas = static user => user == "User:red" ? 1 << 20 : null };
        var acls = AclTable.Empty;
        using var memory = new AclMemory(() => acls, budget, TimeProvider.System);

        while (acls.Count < 10_000 && Create(acls.Count) is var command && memory.Admit(command, "User:red") is null)
        {
            acls = acls.Add(command.Acls[0].Id, command.Acls[0].Acl);
            memory.Charge(command, "User:red");
        }

        Assert.InRange(acls.Count, 1000, 2000);
        Assert.Equal(acls.Bytes, budget.BytesOf(MemoryUse.Acls));
        Assert.Contains("max_memory_bytes", memory.Admit(Create(-1_000_000), "User:red"), StringComparison.Ordinal);
        Assert.Null(memory.Admit(Create(-1_000_000), "User:blue"));
        acls = AclTable.Empty;
        await Eventually.Holds(() => memory.Admit(Create(-1_000_000), "User:red") is null);
    }

    private static CreateAcls Create(int topic) => new([new(Guid.NewGuid(), new(
        ResourceType.Topic, $"topic-{topic}", AclPatternType.Literal, "User:red", "*", AclOperation.Read, AclPermission.Allow))]);
}
