namespace ActorBroker.Membership.Tests;

/// <summary>A lower number is the senior node.</summary>
public sealed class BrokenLinksTests
{
    [Theory]
    [InlineData("1-2", "2")]
    [InlineData("2-4 2-5", "2")]
    [InlineData("1-3 1-4 1-5 3-4", "1 4")]
    [InlineData("1-2 1-5 4-2 4-5", "2 5")]
    public void The_nodes_with_the_most_broken_links_give_way(string cuts, string expected)
    {
        var network = new Network(6, [.. cuts.Split(' ').Select(static cut => (cut[0] - '0', cut[2] - '0'))]);

        var blamed = network.Accusations.Where(link => network.Vote(6, link.Accuser, link.Subject)).Select(static link => link.Subject);

        Assert.Equal(expected, string.Join(' ', blamed.Distinct().Order()));
    }

    [Fact]
    public void A_voter_abstains_until_it_has_heard_of_every_node_involved()
    {
        Assert.Null(BrokenLinks.GivesWay(2, 1, static node => node == 3 ? null : new LinkEvidence<int>(true, [3]), static node => node));
        Assert.True(BrokenLinks.GivesWay(2, 1, static node => node == 2 ? LinkEvidence<int>.Unreachable : null, static node => node));
    }

    [Fact]
    public void Any_pattern_of_cuts_at_one_host_costs_only_that_host()
    {
        for (var seed = 0; seed < 10_000; seed++)
        {
            var random = new Random(seed);
            var count = random.Next(3, 10);
            var host = random.Next(1, count + 1);
            var peers = Enumerable.Range(1, count).Except([host]).OrderBy(_ => random.Next()).Take(random.Next(2, count));
            var network = new Network(count, [.. peers.Select(peer => (host, peer))]);

            var removed = network.Removals(voters: count >= 5 && random.Next(2) == 0 ? 5 : 3);

            Assert.True(removed.SequenceEqual([host]), $"seed {seed}: node {host} is the bad host, but [{string.Join(' ', removed)}] go");
        }
    }

    private sealed class Network(int count, List<(int A, int B)> cuts)
    {
        public IEnumerable<(int Accuser, int Subject)> Accusations => cuts.Concat(cuts.Select(static cut => (cut.B, cut.A)));

        public bool Vote(int voter, int accuser, int subject) => voter != subject && BrokenLinks.GivesWay(
            subject, accuser, node => Reaches(voter, node) ? new(true, [.. MissedBy(node)]) : LinkEvidence<int>.Unreachable,
            static node => node)!.Value;

        /// <summary>Only the voters that the accuser reaches take part in its ballot.</summary>
        public List<int> Removals(int voters) =>
        [
            .. Accusations.Where(link => voters < 2 * Enumerable.Range(1, voters).Count(voter =>
                Reaches(link.Accuser, voter) && Vote(voter, link.Accuser, link.Subject))).Select(static link => link.Subject).Distinct(),
        ];

        private bool Reaches(int from, int to) => !cuts.Contains((from, to)) && !cuts.Contains((to, from));

        private IEnumerable<int> MissedBy(int node) => Enumerable.Range(1, count).Where(other => !Reaches(node, other));
    }
}
