using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Client;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Routes;

/// <summary>The routes for exchanges.</summary>
internal static class ExchangeApi
{
    public static ManagementRoute[] Routes =>
    [
        ManagementRoute.List("exchanges", "Lists the exchanges.", ListAsync),
        ManagementRoute.List("exchanges/{vhost}", "Lists the exchanges of a virtual host.", ListAsync),
        new("GET", "exchanges/{vhost}/{name}", "Returns an exchange.", GetAsync) { Query = ["columns"] },
        new("PUT", "exchanges/{vhost}/{name}", "Creates an exchange, or checks that the existing one is equivalent.", PutAsync),
        new("DELETE", "exchanges/{vhost}/{name}", "Deletes an exchange with its bindings.", DeleteAsync) { Query = ["if-unused"] },
    ];

    /// <summary>
    /// Returns the exchanges that the caller may describe. The exchange of a Kafka topic is listed while it has a
    /// binding.
    /// </summary>
    public static IEnumerable<ExchangeDefinition> Visible(ManagementCall call)
    {
        var (state, scope) = (call.State, call.Scope());
        var topics = state.BindingsBySource.Values.SelectMany(static set => set.All)
            .SelectMany(static binding => binding.IsToQueue ? [binding.Source] : new[] { binding.Source, binding.Target })
            .Where(static name => name.Name.StartsWith(Exchanges.KafkaPrefix, StringComparison.Ordinal));
        return scope.SelectMany(static host => Exchanges.BuiltIn.Keys.Select(name => new EntityName(host, name)))
            .Concat(state.DeclaredExchanges.Keys).Union(topics)
            .Where(name => scope.Contains(name.VirtualHost) && call.Permissions.AllowsExchange(AclOperation.Describe, name))
            .OrderByName(static name => name).Select(state.FindExchange).OfType<ExchangeDefinition>();
    }

    private static Task ListAsync(ManagementCall call) =>
        call.WriteListAsync(Visible(call), static exchange => exchange.Name.Name, exchange => View(call, exchange));

    private static async Task GetAsync(ManagementCall call)
    {
        var name = call.ExchangeName();
        var exchange = name.Name is "" ? call.RequireExchange(AclOperation.Describe, name) : await call.Session.GetExchangeAsync(name.Name);
        await call.WriteAsync(call.SelectColumns(View(call, exchange)));
    }

    private static async Task PutAsync(ManagementCall call)
    {
        call.Permissions.DemandExchange(AclOperation.Create, call.ExchangeName());
        var (name, type, isDurable, isAutoDelete, isInternal, arguments) =
            EntityJson.ReadExchange(call.ExchangeName(), await call.ReadBodyAsync(), isDurable: false);
        await call.Session.DeclareExchangeAsync(name.Name, type, isDurable, isAutoDelete, isInternal, arguments);
        call.RespondToPut(call.State.FindExchange(name) is not null);
    }

    private static async Task DeleteAsync(ManagementCall call)
    {
        var exchange = call.RequireExchange(AclOperation.Delete, call.ExchangeName());
        await call.Session.DeleteExchangeAsync(exchange.Name.Name, call.QueryFlag("if-unused"));
        call.RespondEmpty();
    }

    private static JsonObject View(ManagementCall call, ExchangeDefinition exchange)
    {
        var view = call.ViewOf(exchange);
        view["policy"] = Policies.Find(call.State.AllPolicies, exchange)?.Name.Name;
        view["topic"] = Exchanges.TopicOf(exchange.Name.Name);
        return view;
    }
}
