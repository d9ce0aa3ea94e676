namespace ActorBroker.Metadata.Tests;

public sealed class AclTableTests
{
    private static readonly string[] Names = ["*", "a", "ab", "abc", "b"];
    private static readonly string[] Principals = ["User:ann", "User:bob", "User:*"];

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 5)]
    [InlineData(3, 80)]
    public void A_loaded_table_matches_a_list_through_additions_and_removals(int seed, int loadedCount)
    {
        var random = new Random(seed);
        var expected = Enumerable.Range(0, loadedCount).ToDictionary(IdOf, _ => RandomAcl(random));
        var loaded = AclTable.Load(new(expected));
        var first = new Dictionary<Guid, Acl>(expected);
        var table = loaded;
        for (var step = 0; step < 600; step++)
        {
            // Phases of removals and additions alternate, so that most of the loaded ACLs go and their ids return.
            var id = IdOf(random.Next(100));
            if (random.Next(10) < (step / 200 == 1 ? 1 : 9))
            {
                expected.Remove(id);
                table = table.Remove(id);
            }
            else
            {
                expected[id] = RandomAcl(random);
                table = table.Add(id, expected[id]);
            }

            AssertMatches(expected, table);
            Assert.Equal(expected.Keys.Except(first.Keys).Order(), table.Except(loaded).Select(static rule => rule.Key).Order());
            Assert.Equal(first.Keys.Except(expected.Keys).Order(), loaded.Except(table).Select(static rule => rule.Key).Order());
        }

        AssertMatches(first, loaded);
    }

    [Fact]
    public void Loading_allocates_a_fraction_of_what_adding_each_ACL_does()
    {
        var acls = Enumerable.Range(0, 5000).ToDictionary(IdOf, static index => new Acl(
            ResourceType.Topic, $"app-{index / 4}.", AclPatternType.Prefixed, $"User:app-{index / 8}", "*",
            AclOperation.Read + (sbyte)(index % 4), AclPermission.Allow));

        var loading = AllocatedBy(() => AclTable.Load(acls));
        var adding = AllocatedBy(() => acls.Aggregate(AclTable.Empty, static (table, acl) => table.Add(acl.Key, acl.Value)));

        Assert.InRange(loading, 1, adding / 5);

        static long AllocatedBy(Func<AclTable> create)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Equal(5000, create().Count);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static Guid IdOf(int number) => new(number, 0, 0, new byte[8]);

    private static Acl RandomAcl(Random random) => new(
        ResourceType.Topic, Names[random.Next(Names.Length)], random.Next(2) == 0 ? AclPatternType.Literal : AclPatternType.Prefixed,
        Principals[random.Next(Principals.Length)], "*", random.Next(2) == 0 ? AclOperation.Read : AclOperation.Write, AclPermission.Allow);

    private static void AssertMatches(Dictionary<Guid, Acl> expected, AclTable table)
    {
        AssertSame(expected, table.All);
        AssertSame(expected, table.ById);
        Assert.Equal((expected.Count, expected.Values.Sum(AclTable.EstimateBytes)), (table.Count, table.Bytes));
        var covering = expected.Values.Select(static acl => acl.Pattern).Where(static pattern =>
            pattern.PatternType == AclPatternType.Literal ? pattern.Name is "ab" or "*" : pattern.Name is "a" or "ab").ToHashSet();
        Assert.Equal(covering, table.PatternsFor(ResourceType.Topic, "ab").ToHashSet());
        foreach (var principal in Principals)
        {
            var own = expected.Where(rule => rule.Value.Principal == principal).ToList();
            var pattern = new AclPattern(ResourceType.Topic, AclPatternType.Prefixed, "a");
            AssertSame(own, table.Of(principal));
            AssertSame(own.Where(rule => rule.Value.Pattern == pattern), table.RulesOf(pattern, principal));
        }
    }

    private static void AssertSame(IEnumerable<KeyValuePair<Guid, Acl>> expected, IEnumerable<KeyValuePair<Guid, Acl>> actual) =>
        Assert.True(expected.OrderBy(static rule => rule.Key).SequenceEqual(actual.OrderBy(static rule => rule.Key)));
}
