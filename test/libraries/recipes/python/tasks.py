"""The application of Celery."""
from celery import Celery
from events import received

app = Celery()
app.config_from_object("celeryconfig")
app.task(name="received")(received)
