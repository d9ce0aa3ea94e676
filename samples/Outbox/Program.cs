using Microsoft.EntityFrameworkCore;
using Outbox;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddShop(builder.Configuration);
var app = builder.Build();

using (var scope = app.Services.CreateScope())
{
    await scope.ServiceProvider.GetRequiredService<ShopContext>().Database.EnsureCreatedAsync();
}

app.MapPost("/orders", (string item, OrderDesk desk, CancellationToken cancellation) => desk.PlaceAsync(item, cancellation));
app.MapGet("/shipments", (ShopContext db, CancellationToken cancellation) => db.Shipments.ToListAsync(cancellation));
app.Run();
