using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace ActorBroker.AspireHosting.Tests;

public sealed class ClusterCookieTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Nodes_share_a_random_cookie(bool useContainers)
    {
        var cookie = await CookieAsync(useContainers);

        Assert.Matches("^[0-9a-f]{64}$", cookie);
        Assert.NotEqual(cookie, await CookieAsync(useContainers));
    }

    private static async Task<string> CookieAsync(bool useContainers)
    {
        var application = DistributedApplication.CreateBuilder();
        if (useContainers)
        {
            application.AddActorBrokerContainer("messaging", port: 19092).WithBrokers(3);
        }
        else
        {
            application.AddActorBroker("messaging", port: 19092).WithBrokers(3);
        }

        var cookies = new HashSet<string>();
        foreach (var node in application.Resources.OfType<IResourceWithEnvironment>())
        {
            var context = new EnvironmentCallbackContext(application.ExecutionContext, node);
            foreach (var annotation in node.Annotations.OfType<EnvironmentCallbackAnnotation>())
            {
                await annotation.Callback(context);
            }

            cookies.Add((string)context.EnvironmentVariables["ACTORBROKER__CLUSTER__COOKIE"]);
        }

        return Assert.Single(cookies);
    }
}
