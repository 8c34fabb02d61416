"""Lets a test import the modules of this folder. Each folder of tests has a link to this file."""
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
